package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ArgumentReader.MAX_MILLIS;
import static io.jumpmq.broker.catalog.LimitArguments.MAX_MESSAGES;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ShortString;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queue arguments that were added in catalog version 5 or later, such as those for deduplication and delayed retry.
 * Each accepts numbers as text, and is also a policy key unless it gives the queue tenants. Earlier releases stored them unchecked, so an invalid value
 * is refused only in a new declaration; a stored invalid value has no effect.
 */
public enum QueueOption {
    BALANCE("balance", Values.words(Balance.TEXTS.toArray(String[]::new))),
    DEDUPLICATION_WINDOW("deduplication-window", Values.integers(1, MAX_MILLIS)),
    DEDUPLICATION_HEADER("deduplication-header", Values.names(), 6),
    RETRY_TYPE("delayed-retry-type", Values.words("disabled", "all", "failed", "returned")),
    RETRY_MIN("delayed-retry-min", Values.integers(0, MAX_MILLIS)),
    RETRY_MAX("delayed-retry-max", Values.integers(0, MAX_MILLIS)),
    RETRY_MULTIPLIER("delayed-retry-multiplier", Values.decimals(1, 1_000)),
    ON_DELIVERY_LIMIT("on-delivery-limit", Values.words("dead-letter", "pause")),
    ON_REJECT("on-reject", Values.words("dead-letter", "retry"), 8),
    OUTAGE_DETECTION("outage-detection", Values.booleans(), 7),
    DELIVERY_RATE("delivery-rate", Values.RATES, 7),
    MAX_UNACKED("max-unacked", Values.integers(1, MAX_MESSAGES), 7),
    TENANT_HEADER("tenant-header", Values.names(), 7),
    TENANT_WORD("tenant-word", Values.integers(1, ShortString.MAX_BYTES), 7),
    TENANT_RATE("tenant-rate", Values.RATES, 7),
    TENANT_MAX_UNACKED("tenant-max-unacked", Values.integers(1, MAX_MESSAGES), 7),
    TENANT_MAX_LENGTH("tenant-max-length", Values.integers(0, MAX_MESSAGES), 7);

    /** The first {@linkplain ClusterRecord#CATALOG_VERSION catalog version} that supports any of these arguments. */
    public static final int FIRST_VERSION = 5;

    static final List<String> NAMES =
            Stream.of(values()).map(QueueOption::argument).toList();
    public static final Set<String> KEYS = Stream.of(values())
            .filter(option -> !option.namesTenants())
            .map(option -> option.key)
            .collect(Collectors.toUnmodifiableSet());

    /** The valid values: their description, and a parser that gives null for any other text. */
    private record Values(String expected, Function<String, @Nullable Object> parser) {
        private static final Pattern INTEGER = Pattern.compile("[0-9]{1,18}");
        private static final Pattern DECIMAL = Pattern.compile("[0-9]{1,18}(\\.[0-9]{1,18})?");

        static final Values RATES = new Values(Rate.EXPECTED, text -> Objects.toString(Rate.parse(text), null));

        static Values words(String... words) {
            return new Values(
                    "one of " + String.join(", ", words), text -> List.of(words).contains(text) ? text : null);
        }

        static Values booleans() {
            return new Values("true or false", Map.<String, Object>of("true", true, "false", false)::get);
        }

        static Values names() {
            return new Values(
                    "a name of 1 to " + ShortString.MAX_BYTES + " bytes",
                    text -> !text.isEmpty() && ShortString.fits(text) ? text : null);
        }

        static Values integers(long min, long max) {
            return new Values(
                    "an integer from " + min + " to " + max,
                    text -> isWithin(INTEGER, text, min, max) ? Long.valueOf(text) : null);
        }

        static Values decimals(long min, long max) {
            return new Values(
                    "a number from " + min + " to " + max,
                    text -> isWithin(DECIMAL, text, min, max) ? Double.valueOf(text) : null);
        }

        private static boolean isWithin(Pattern form, String text, long min, long max) {
            return form.matcher(text).matches() && Double.parseDouble(text) >= min && Double.parseDouble(text) <= max;
        }
    }

    private final String key;

    @SuppressWarnings("ImmutableEnumChecker") // The parsers have no state.
    private final Values valid;

    private final int version;

    QueueOption(String key, Values valid) {
        this(key, valid, FIRST_VERSION);
    }

    QueueOption(String key, Values valid, int version) {
        this.key = key;
        this.valid = valid;
        this.version = version;
    }

    /** The first catalog version that has this option. */
    public int version() {
        return version;
    }

    public String key() {
        return key;
    }

    /** The option with this policy key; null if there is none. */
    static @Nullable QueueOption of(String key) {
        return Stream.of(values())
                .filter(option -> option.key.equals(key))
                .findAny()
                .orElse(null);
    }

    /** Whether this option says how to find a message's tenant. That is fixed when the queue is declared. */
    boolean namesTenants() {
        return this == TENANT_HEADER || this == TENANT_WORD;
    }

    boolean isRate() {
        return this == DELIVERY_RATE || this == TENANT_RATE;
    }

    /** Returns the slower of two valid rates, as text. */
    static String slower(String a, String b) {
        return Rate.ORDER.compare(Objects.requireNonNull(Rate.parse(a)), Objects.requireNonNull(Rate.parse(b))) < 0
                ? a
                : b;
    }

    String argument() {
        return "x-" + key;
    }

    /** A {@link String}, {@link Long}, {@link Double} or {@link Boolean}; null if the value is absent or invalid. */
    @Nullable Object parse(@Nullable Object given) {
        boolean isTextOrNumber = given instanceof String || given instanceof LongString || given instanceof Number;
        Object value = isTextOrNumber || given instanceof Boolean ? valid.parser.apply(String.valueOf(given)) : null;
        return isTextOrNumber || value instanceof Boolean ? value : null;
    }

    String whyInvalid(@Nullable Object given) {
        return "expected " + valid.expected + ", got " + (given instanceof byte[] ? "a byte array" : given);
    }

    /** Why the argument is invalid, alone or together with the others; null if it is valid or absent. */
    @Nullable String fault(FieldTable arguments) {
        Object given = arguments.get(argument());
        if (!arguments.has(argument())) {
            return null;
        }
        return parse(given) == null ? whyInvalid(given) : LimitArguments.conflict(this, arguments);
    }

    /**
     * Returns the value in effect, or null if none is set. If the policy and the argument both give an integer or a rate, the
     * lower one wins. Otherwise the policy comes first, then the argument, then the queue type's default.
     */
    @Nullable Object value(FieldTable arguments, EffectivePolicy policy) {
        Object argument = parse(arguments.get(argument()));
        Object ofPolicy = policy.definition().get(key);
        if (argument instanceof Long a && ofPolicy instanceof Long b) {
            return Math.min(a, b);
        } else if (isRate() && argument instanceof String a && ofPolicy instanceof String b) {
            return slower(a, b);
        }
        Object given = ofPolicy == null ? argument : ofPolicy;
        return given == null && ElasticType.isNamedIn(arguments) ? ElasticType.defaultOf(this) : given;
    }

    /** The arguments with an invalid value, each with the reason. */
    public static Map<String, String> faults(FieldTable arguments) {
        Map<String, String> faults = new LinkedHashMap<>();
        for (QueueOption option : values()) {
            String fault = option.fault(arguments);
            if (fault != null) {
                faults.put(option.argument(), fault);
            }
        }
        return faults;
    }

    /**
     * Returns the options that all members support. Only these are validated, because an older member ignores the
     * others.
     */
    private static List<QueueOption> knownTo(ClusterRecord cluster) {
        return Stream.of(values())
                .filter(option -> cluster.allKnow(option.version))
                .toList();
    }

    /** Refuses a new queue with an invalid value (406). */
    public static void requireValid(Change.QueueDeclared declared, ClusterRecord cluster) {
        for (QueueOption option : knownTo(cluster)) {
            String fault = option.fault(declared.arguments());
            if (fault != null) {
                throw new ArgumentReader(declared, NAMES).invalid(option.argument(), fault);
            }
        }
    }

    /** A declaration of an existing queue may omit an option, but not give it another value (406). */
    public static void requireEquivalent(FieldTable arguments, QueueRecord existing, ClusterRecord cluster) {
        for (QueueOption option : knownTo(cluster)) {
            String name = option.argument();
            Object value = option.parse(arguments.get(name));
            if (arguments.has(name)
                    && (value == null
                            || !value.equals(option.parse(existing.arguments().get(name))))) {
                Inequivalence.require(arguments, existing.arguments(), List.of(name), existing);
            }
        }
    }
}
