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
    /** Compares only the keys. That keeps a hash set fast if a client chooses keys with the same hash code. */
    @Override
    public int compareTo(BindingRecord other) {
        return key.compareTo(other.key);
    }

    @Override
    public Map<String, @Nullable Object> arguments() {
        return PlainValues.of(table);
    }
}
