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
public record BindingRecord(Destination destination, String key, FieldTable table) implements io.jumpmq.plugin.Binding {
    @Override
    public Map<String, @Nullable Object> arguments() {
        return PlainValues.of(table);
    }
}
