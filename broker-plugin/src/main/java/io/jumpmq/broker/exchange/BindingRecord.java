package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.PlainValues;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One binding of an exchange. Bindings are equal if destination, key and arguments are equal.
 *
 * @param table its arguments
 */
public record BindingRecord(Destination destination, String key, FieldTable table)
        implements io.jumpmq.plugin.Binding, Comparable<BindingRecord> {
    /** Compares the keys and arguments. That keeps a hash set fast if a client chooses ones with the same hash code. */
    @Override
    public int compareTo(BindingRecord other) {
        int byKey = key.compareTo(other.key);
        return byKey == 0 ? FieldTable.compare(table, other.table) : byKey;
    }

    @Override
    public Map<String, @Nullable Object> arguments() {
        return PlainValues.of(table);
    }
}
