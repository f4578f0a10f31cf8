package io.jumpmq.amqp;

import io.netty.buffer.ByteBuf;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A view of a {@link io.jumpmq.value.FieldTable}, for exchange types that use the deprecated plugin interface. Its
 * strings and nested tables have the classes of this package.
 *
 * @deprecated {@link io.jumpmq.plugin} passes a {@link Map} instead
 */
@Deprecated
public record FieldTable(io.jumpmq.value.FieldTable table) {
    public static final FieldTable EMPTY = new FieldTable(io.jumpmq.value.FieldTable.EMPTY);

    public static FieldTable read(ByteBuf in) {
        return new FieldTable(io.jumpmq.value.FieldTable.read(in));
    }

    public static FieldTable of(Map<String, ?> entries) {
        return new FieldTable(io.jumpmq.value.FieldTable.of(mapValues(entries, FieldTable::unwrap)));
    }

    public void write(ByteBuf out) {
        table.write(out);
    }

    public boolean isEmpty() {
        return table.isEmpty();
    }

    public int size() {
        return table.size();
    }

    public @Nullable Object get(String name) {
        return wrap(table.get(name));
    }

    public @Nullable String text(String name) {
        return table.text(name);
    }

    public FieldTable without(String name) {
        return new FieldTable(table.without(name));
    }

    public Map<String, @Nullable Object> toMap() {
        return mapValues(table.toMap(), FieldTable::wrap);
    }

    @Override
    public String toString() {
        return table.toString();
    }

    private static Map<String, @Nullable Object> mapValues(
            Map<String, ?> entries, UnaryOperator<@Nullable Object> mapping) {
        Map<String, @Nullable Object> mapped = new LinkedHashMap<>();
        entries.forEach((name, value) -> mapped.put(name, mapping.apply(value)));
        return mapped;
    }

    private static @Nullable Object wrap(@Nullable Object value) {
        if (value instanceof io.jumpmq.value.LongString text) {
            return new LongString(text.bytes());
        } else if (value instanceof io.jumpmq.value.FieldTable nested) {
            return new FieldTable(nested);
        }
        return value instanceof List<?> list
                ? list.stream().map(FieldTable::wrap).toList()
                : value;
    }

    private static @Nullable Object unwrap(@Nullable Object value) {
        if (value instanceof LongString text) {
            return new io.jumpmq.value.LongString(text.bytes());
        } else if (value instanceof FieldTable nested) {
            return nested.table;
        }
        return value instanceof List<?> list
                ? list.stream().map(FieldTable::unwrap).toList()
                : value;
    }
}
