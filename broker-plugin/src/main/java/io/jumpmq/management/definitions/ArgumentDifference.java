package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.PlainValues;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An argument whose value in a definition means something else than its value in the existing object.
 *
 * @param wanted the definition's value; null if it lacks the argument
 * @param current the object's value; null if it lacks the argument
 */
record ArgumentDifference(
        String name, @Nullable Object wanted, @Nullable Object current) {
    private static final int MAX_SHOWN = 100;

    private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9][0-9]{0,30})([.][0-9]{1,30})?");

    private static final Map<String, String> ALIASES =
            Map.of("x-hash-on", "hash-header", "x-algorithm", "hash-algorithm");

    /** The values that mean the same as leaving the argument out. */
    private static final Map<String, Object> DEFAULTS = Map.of(
            QueueArguments.TYPE,
            "classic",
            "x-elastic",
            false,
            "x-single-active-consumer",
            false,
            "hash-algorithm",
            HashAlgorithm.JUMP.toString(),
            ConsistentHashExchange.SEED,
            BigDecimal.ZERO);

    /** The differences between two tables, sorted by name. Values are compared by meaning, so "4" equals 4. */
    static List<ArgumentDifference> between(FieldTable wanted, FieldTable current) {
        Map<String, Object> one = significant(wanted);
        Map<String, Object> other = significant(current);
        return Stream.concat(one.keySet().stream(), other.keySet().stream())
                .distinct()
                .sorted()
                .map(name -> new ArgumentDifference(name, one.get(name), other.get(name)))
                .filter(pair -> !Objects.equals(meaning(pair.wanted), meaning(pair.current)))
                .toList();
    }

    private static Map<String, Object> significant(FieldTable arguments) {
        Map<String, Object> all = new HashMap<>();
        PlainValues.of(arguments).forEach((given, value) -> {
            String name = ALIASES.getOrDefault(given, given);
            if (value != null && !Objects.equals(meaning(value), DEFAULTS.get(name))) {
                all.put(name, value);
            }
        });
        all.remove("x-await"); // It concerns the declaration, and is not stored.
        if (QueueArguments.ELASTIC_TYPE.equals(all.get(QueueArguments.TYPE))) {
            all.remove("x-elastic"); // The type implies it.
        }
        return all;
    }

    private static @Nullable Object meaning(@Nullable Object value) {
        if (value instanceof Map<?, ?> table) {
            Map<Object, @Nullable Object> meanings = new HashMap<>();
            table.forEach((name, item) -> meanings.put(name, meaning(item)));
            return meanings;
        } else if (value instanceof List<?> items) {
            List<@Nullable Object> meanings = new ArrayList<>();
            items.forEach(item -> meanings.add(meaning(item)));
            return meanings;
        } else if (value instanceof byte[] bytes) {
            return ByteBuffer.wrap(bytes);
        } else if (value instanceof String text && (text.equalsIgnoreCase("true") || text.equalsIgnoreCase("false"))) {
            return Boolean.valueOf(text);
        }
        boolean isNumber = value instanceof Number number
                ? Double.isFinite(number.doubleValue())
                : value instanceof String text && NUMBER.matcher(text).matches();
        return isNumber ? new BigDecimal(String.valueOf(value)).stripTrailingZeros() : value;
    }

    /** Whether a command line can spell the wanted value. */
    boolean isPlain() {
        return wanted == null || wanted instanceof String || wanted instanceof Number || wanted instanceof Boolean;
    }

    /** Describes a difference of any property. */
    static String describe(String name, @Nullable Object wanted, @Nullable Object current) {
        return shown(name) + " is " + shown(current) + ", and " + shown(wanted) + " in the file";
    }

    String describe() {
        return describe(name, wanted, current);
    }

    private static String shown(@Nullable Object value) {
        String text =
                value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : Objects.toString(value, "not set");
        return text.length() <= MAX_SHOWN ? text : text.substring(0, MAX_SHOWN) + "…";
    }
}
