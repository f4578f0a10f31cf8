package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.plugin.Router;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Routes to all destinations whose binding arguments match the message's headers. */
public final class HeadersExchange implements ExchangeType {
    private static final String MATCH = "x-match";
    private static final int BYTES_PER_STEP = 64;

    @Override
    public String name() {
        return "headers";
    }

    @Override
    public String description() {
        return "AMQP headers exchange";
    }

    @Override
    public Router create(NewExchange exchange) {
        return new HeadersRouter();
    }

    private static final class HeadersRouter implements KeylessRouter {
        private final Map<Binding, Wanted> bindings = new ConcurrentHashMap<>();

        @Override
        public void validate(Binding binding) {
            Map<String, @Nullable Object> arguments = binding.arguments();
            Object match = arguments.get(MATCH);
            if (arguments.containsKey(MATCH) && !(match instanceof String)) {
                throw new RefusedException("Invalid x-match field type " + typeOf(match) + " (value "
                        + (match == null ? "undefined" : match) + "); expected longstr");
            }
            if (match != null && !isKnown(match.toString())) {
                throw new RefusedException("Invalid x-match field value <<\"" + match + "\">>; expected all, any, "
                        + "all-with-x, or any-with-x");
            }
        }

        private static String typeOf(@Nullable Object value) {
            if (value == null) {
                return "void";
            }
            return value instanceof Integer
                    ? "signedint"
                    : value.getClass().getSimpleName().toLowerCase(Locale.ROOT);
        }

        private static boolean isKnown(String match) {
            return switch (match) {
                case "all", "any", "all-with-x", "any-with-x" -> true;
                default -> false;
            };
        }

        @Override
        public void bind(Binding binding) {
            bindings.put(binding, Wanted.of(binding));
        }

        @Override
        public void unbind(Binding binding) {
            bindings.remove(binding);
        }

        @Override
        public void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found) {

            Given given = new Given(message.headers());
            bindings.forEach((binding, wanted) -> {
                RouteBuffer.charge(found, wanted.steps);
                if (wanted.fits(given)) {
                    found.accept(binding.destination());
                }
            });
        }
    }

    /** A message's headers. Each is made {@link #comparable} at most once, however many bindings ask for it. */
    private static final class Given {
        private final Map<String, @Nullable Object> headers;
        private final Map<String, @Nullable Object> comparables = new HashMap<>(0);

        Given(Map<String, @Nullable Object> headers) {
            this.headers = headers;
        }

        /** A void value asks only that the header be there. */
        boolean fits(String name, @Nullable Object wanted) {
            Object given = headers.get(name);
            if (wanted == null || given == null) {
                return wanted == null && headers.containsKey(name);
            } else if (wanted instanceof String && given instanceof String) {
                return wanted.equals(given);
            }
            return sameValue(comparable(wanted), comparables.computeIfAbsent(name, unused -> comparable(given)));
        }
    }

    /**
     * The header values that a binding matches.
     *
     * @param steps the most work that comparing them takes
     */
    private record Wanted(boolean all, boolean withX, Map<String, @Nullable Object> values, long steps) {
        static Wanted of(Binding binding) {
            Map<String, @Nullable Object> values = new LinkedHashMap<>(binding.arguments());
            Object given = values.remove(MATCH);
            String match = given == null ? "all" : given.toString();
            return new Wanted(match.startsWith("all"), match.endsWith("-with-x"), values, stepsOf(values));
        }

        private static long stepsOf(@Nullable Object value) {
            if (value instanceof Map<?, ?> table) {
                return 1 + table.values().stream().mapToLong(Wanted::stepsOf).sum();
            } else if (value instanceof List<?> list) {
                return 1 + list.stream().mapToLong(Wanted::stepsOf).sum();
            }
            int bytes = value instanceof String text ? text.length() : value instanceof byte[] raw ? raw.length : 0;
            return 1L + bytes / BYTES_PER_STEP;
        }

        boolean fits(Given given) {
            for (Map.Entry<String, @Nullable Object> want : values.entrySet()) {
                String name = want.getKey();
                if (name.startsWith("x-") && !withX) {
                    continue;
                }
                boolean fits = given.fits(name, want.getValue());
                if (fits != all) {
                    return fits;
                }
            }
            return all;
        }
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
