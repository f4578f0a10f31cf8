package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One argument of a headers binding: a header that a message must have.
 *
 * @param value the header's value; null (void) asks only that the header be there
 * @param steps the most work that comparing the value takes
 */
record HeaderCondition(String name, @Nullable Object value, int steps) {
    private static final int BYTES_PER_STEP = 64;

    /** A message's headers. Each is made {@link #comparable} at most once, however many conditions ask for it. */
    static final class Given {
        private final Map<String, @Nullable Object> headers;
        private final Map<String, @Nullable Object> comparables = new HashMap<>(0);

        Given(Map<String, @Nullable Object> headers) {
            this.headers = headers;
        }

        boolean meets(HeaderCondition condition) {
            String name = condition.name;
            Object wanted = condition.value;
            Object given = headers.get(name);
            if (wanted == null || given == null) {
                return wanted == null && headers.containsKey(name);
            } else if (wanted instanceof String && given instanceof String) {
                return wanted.equals(given);
            }
            return sameValue(comparable(wanted), comparables.computeIfAbsent(name, unused -> comparable(given)));
        }
    }

    HeaderCondition(String name, @Nullable Object value) {
        this(name, value, stepsOf(value));
    }

    private static int stepsOf(@Nullable Object value) {
        if (value instanceof Map<?, ?> table) {
            return 1
                    + table.values().stream().mapToInt(HeaderCondition::stepsOf).sum();
        } else if (value instanceof List<?> list) {
            return 1 + list.stream().mapToInt(HeaderCondition::stepsOf).sum();
        }
        int bytes = value instanceof String text ? text.length() : value instanceof byte[] raw ? raw.length : 0;
        return 1 + bytes / BYTES_PER_STEP;
    }

    /**
     * A hash that is the same for any two values that match. An integer matches the float to which it rounds, so every
     * number is hashed as a float.
     */
    static long hash(@Nullable Object value) {
        if (value instanceof Number number) {
            return mix(1, Double.doubleToLongBits(number.doubleValue() + 0.0)); // The sum turns -0.0 into 0.0.
        } else if (value instanceof Instant time) {
            return hash(time.getEpochSecond());
        } else if (value instanceof String text) {
            return hash(text.getBytes(UTF_8));
        }
        long hash = 0;
        if (value instanceof byte[] bytes) {
            hash = 2;
            for (byte next : bytes) {
                hash = mix(hash, next);
            }
        } else if (value instanceof List<?> list) {
            hash = 3;
            for (Object item : list) {
                hash = mix(hash, hash(item));
            }
        } else if (value instanceof Map<?, ?> table) {
            hash = 4;
            for (Map.Entry<?, ?> field : table.entrySet()) {
                hash += mix(hash(field.getKey()), hash(field.getValue())); // A sum, since the order does not matter.
            }
        } else if (value != null) {
            hash = value.hashCode();
        }
        return hash;
    }

    private static long mix(long hash, long next) {
        long product = (31 * hash + next) * 0x9e3779b97f4a7c15L;
        return product ^ (product >>> 32);
    }

    /**
     * Compares two {@link #comparable} values, whatever their types: 5 equals 5 as an integer of any width, a float or
     * a timestamp, and text equals its bytes.
     */
    private static boolean sameValue(@Nullable Object one, @Nullable Object other) {
        boolean fractions = one instanceof Double || other instanceof Double;
        if (fractions && one instanceof Number a && other instanceof Number b) {
            return a.doubleValue() == b.doubleValue();
        }
        return Objects.equals(one, other);
    }

    private static @Nullable Object comparable(@Nullable Object value) {
        if (value instanceof Float number) {
            return number.doubleValue();
        } else if (value instanceof Instant time) {
            return time.getEpochSecond();
        } else if (value instanceof List<?> list) {
            List<@Nullable Object> items = new ArrayList<>();
            list.forEach(item -> items.add(item instanceof Number ? item : inside(item)));
            return items;
        }
        return inside(value);
    }

    /** Normalizes a value inside a nested table, where only the width of an integer is ignored. */
    private static @Nullable Object inside(@Nullable Object value) {
        if (value instanceof Byte || value instanceof Short || value instanceof Integer) {
            return ((Number) value).longValue();
        } else if (value instanceof String text) {
            return ByteBuffer.wrap(text.getBytes(UTF_8));
        } else if (value instanceof byte[] bytes) {
            return ByteBuffer.wrap(bytes);
        } else if (value instanceof Map<?, ?> table) {
            Map<Object, @Nullable Object> all = new HashMap<>();
            table.forEach((name, item) -> all.put(name, inside(item)));
            return all;
        } else if (value instanceof List<?> list) {
            List<@Nullable Object> items = new ArrayList<>();
            list.forEach(item -> items.add(inside(item)));
            return items;
        }
        return value;
    }
}
