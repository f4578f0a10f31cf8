package io.jumpmq.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts field values to plain Java types, for code that must not depend on a protocol. The conversion loses no data:
 * equal bytes give equal values.
 */
public final class PlainValues {
    private static final char REPLACED = '\uFFFD';

    private PlainValues() {}

    /** A table's entries, in table order. */
    public static Map<String, @Nullable Object> of(FieldTable table) {
        Map<String, @Nullable Object> plain = new LinkedHashMap<>();
        table.toMap().forEach((name, value) -> plain.put(name, of(value)));
        return Collections.unmodifiableMap(plain);
    }

    /** Converts one value. A long string becomes a String, or bytes if it is not UTF-8; a table becomes a Map. */
    public static @Nullable Object of(@Nullable Object value) {
        if (value instanceof LongString text) {
            return text(text.bytes());
        } else if (value instanceof FieldTable table) {
            return of(table);
        } else if (value instanceof List<?> list) {
            List<@Nullable Object> plain = new ArrayList<>(list.size());
            list.forEach(item -> plain.add(of(item)));
            return Collections.unmodifiableList(plain);
        }
        return value;
    }

    /**
     * Decoding replaces invalid UTF-8 with U+FFFD, so the slower validity check runs only for text that contains that
     * character.
     */
    private static Object text(byte[] bytes) {
        String text = new String(bytes, UTF_8);
        return text.indexOf(REPLACED) < 0 || Arrays.equals(text.getBytes(UTF_8), bytes) ? text : bytes;
    }
}
