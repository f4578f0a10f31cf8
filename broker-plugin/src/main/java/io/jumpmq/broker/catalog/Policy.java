package io.jumpmq.broker.catalog;

import io.jumpmq.security.NamePattern;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Settings for all queues and exchanges whose names match a pattern. If several policies match, the one with the
 * highest priority applies. An operator policy applies in addition to a user policy, and the tighter of two limits
 * wins.
 *
 * @param pattern may match anywhere in the name
 * @param operator whether it is an operator policy, which users cannot override
 * @param definition its values: {@link String}, {@link Boolean}, {@link Double}, and whole numbers as {@link Long}
 */
public record Policy(
        String name,
        NamePattern pattern,
        Target target,
        int priority,
        Map<String, Object> definition,
        boolean operator) {

    /** The kind of object that a policy applies to. */
    public enum Target {
        /** Queues of any type. */
        QUEUES,
        CLASSIC_QUEUES,
        QUORUM_QUEUES,
        /**
         * JumpMQ has no streams. Such a policy never applies, but is stored so that definitions can be exported again.
         */
        STREAMS,
        EXCHANGES,
        ALL;

        /** The name in the API and the CLI. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }

        /**
         * Returns the target of this name.
         *
         * @throws AmqpException PRECONDITION_FAILED if there is none
         */
        public static Target named(String text) {
            for (Target target : values()) {
                if (target.text().equals(text)) {
                    return target;
                }
            }
            throw invalid(
                    "apply-to must be one of queues, classic_queues, quorum_queues, streams, exchanges, all, not '"
                            + text + "'");
        }

        /** Whether a policy with this target applies to the given kind of object. */
        boolean includes(Target kind) {
            return this == ALL || this == kind || (this == QUEUES && kind != EXCHANGES);
        }
    }

    /** The only limit that may be negative, which means unlimited. */
    public static final String DELIVERY_LIMIT = "delivery-limit";

    static final String CONSUMER_TIMEOUT = "consumer-timeout";

    private static final Map<String, Long> MIN_VALUES = Map.of(
            "message-ttl",
            0L,
            "expires",
            1L,
            CONSUMER_TIMEOUT,
            0L,
            "max-length",
            0L,
            "max-length-bytes",
            0L,
            ElasticArguments.BUCKET_PREFETCH,
            0L,
            ElasticArguments.MEMBER_GRACE,
            0L,
            ElasticArguments.MEMBER_TTL,
            0L,
            DELIVERY_LIMIT,
            Long.MIN_VALUE);

    private static final Map<String, String> CALLED = Map.of(
            "message-ttl",
            "message TTL",
            "expires",
            "queue expiry",
            CONSUMER_TIMEOUT,
            "consumer timeout",
            "max-length",
            "maximum length",
            "max-length-bytes",
            "maximum length in bytes",
            ElasticArguments.BUCKET_PREFETCH,
            "bucket prefetch",
            ElasticArguments.MEMBER_GRACE,
            "member grace period",
            ElasticArguments.MEMBER_TTL,
            "member TTL",
            DELIVERY_LIMIT,
            "delivery limit");

    private static final Map<String, String> TEXTS = Map.of(
            "alternate-exchange",
            "alternate exchange name",
            "dead-letter-exchange",
            "dead letter exchange name",
            "dead-letter-routing-key",
            "dead letter routing key",
            "dead-letter-strategy",
            "dead letter strategy",
            "overflow",
            "overflow value",
            PlacementTag.POLICY_KEY,
            "member placement tag",
            LocatorArgument.LEADER,
            "queue leader locator",
            LocatorArgument.MASTER,
            "queue master locator");

    private static final Set<String> KEYS = Stream.of(
                    MIN_VALUES.keySet(),
                    TEXTS.keySet(),
                    QueueOption.KEYS,
                    RingSettings.KEYS,
                    Set.of(GroupSize.POLICY_KEY))
            .flatMap(Collection::stream)
            .collect(Collectors.toUnmodifiableSet());

    /** For each key whose value must be one of a fixed list of strings, that list. */
    private static final Map<String, List<String>> WORDS = Map.of(
            "dead-letter-strategy", List.of("at-most-once", "at-least-once"),
            "overflow", List.of("drop-head", "reject-publish", "reject-publish-dlx"));

    /** RabbitMQ's keys that are accepted and shown, but have no effect. */
    private static final Set<String> IGNORED = Set.of(
            "ha-mode",
            "ha-params",
            "ha-sync-mode",
            "ha-sync-batch-size",
            "ha-promote-on-shutdown",
            "ha-promote-on-failure",
            "queue-mode",
            "queue-version",
            "max-in-memory-length",
            "max-in-memory-bytes",
            "max-age",
            "stream-max-segment-size-bytes",
            "stream-filter-size-bytes",
            "initial-cluster-size",
            "consumer-disconnected-timeout",
            "federation-upstream",
            "federation-upstream-set");

    /** The keys that have an effect. {@code EffectsTest} fails unless each has a test that shows its effect. */
    static Set<String> keys() {
        return KEYS;
    }

    /** The keys that are accepted, but have no effect. */
    static Set<String> keysWithoutEffect() {
        return IGNORED;
    }

    /**
     * Validates the policy.
     *
     * @throws AmqpException PRECONDITION_FAILED, with RabbitMQ's text, if a setting is invalid
     */
    public Policy {
        if (definition.isEmpty()) {
            throw invalid("no policy provided");
        }
        Set<String> unknown = new TreeSet<>(definition.keySet());
        boolean forUsers = !operator;
        unknown.removeIf(key -> MIN_VALUES.containsKey(key)
                || IGNORED.contains(key)
                || QueueOption.KEYS.contains(key)
                || RingSettings.KEYS.contains(key)
                || key.equals("overflow")
                || key.equals(GroupSize.POLICY_KEY)
                || key.equals(PlacementTag.POLICY_KEY)
                || (forUsers && TEXTS.containsKey(key)));
        if (!unknown.isEmpty()) {
            throw invalid(unknown + " are not recognised " + (operator ? "operator policy" : "policy") + " settings");
        }
        Map<String, Object> checked = new TreeMap<>();
        definition.forEach((key, value) -> checked.put(key, checked(key, value)));
        definition = checked;
    }

    /**
     * Creates a policy from the text of its pattern.
     *
     * @throws AmqpException PRECONDITION_FAILED, with RabbitMQ's text, if the pattern or a setting is invalid
     */
    public static Policy of(
            String name,
            String pattern,
            Target target,
            int priority,
            Map<String, Object> definition,
            boolean operator) {
        return new Policy(name, compiled(pattern), target, priority, definition, operator);
    }

    private static NamePattern compiled(String pattern) {
        try {
            return NamePattern.of(pattern);
        } catch (PatternSyntaxException e) {
            throw invalid("the pattern \"" + e.getPattern() + "\" is not a valid regular expression: "
                    + e.getDescription() + " at character " + e.getIndex());
        }
    }

    private static Object checked(String key, @Nullable Object given) {
        Object value =
                given instanceof Number number && Inequivalence.isInteger(number) ? (Object) number.longValue() : given;
        QueueOption option = QueueOption.of(key);
        if (option != null) {
            Object parsed = option.parse(value);
            if (parsed == null) {
                throw invalid("invalid " + key + ": " + option.whyInvalid(value));
            }
            return parsed;
        } else if (RingSettings.KEYS.contains(key)) {
            Object parsed = RingSettings.parse(key, value);
            if (parsed == null) {
                throw invalid("invalid " + key + ": " + RingSettings.expected(key) + ", got " + value);
            }
            return parsed;
        } else if (key.equals(DELIVERY_LIMIT) && value != null) {
            value = TextValues.parse(value);
        }
        Long min = MIN_VALUES.get(key);
        if (min != null) {
            Long max = ElasticArguments.MAX_VALUES.get(key);
            if (value instanceof Long number && number >= min && (max == null || number <= max)) {
                return number;
            }
            throw invalid(value + " is not a valid " + CALLED.get(key)
                    + (max == null ? "" : ": expected " + min + " to " + max));
        }
        String text = TEXTS.get(key);
        if (text != null
                && !(value instanceof String word
                        && WORDS.getOrDefault(key, List.of(word)).contains(word))) {
            throw invalid(value + " is not a valid " + text);
        }
        if (key.equals("dead-letter-routing-key") && !ShortString.fits(String.valueOf(value))) {
            throw invalid("a " + text + " must not be longer than " + ShortString.MAX_BYTES + " bytes");
        }
        if (value instanceof String || value instanceof Boolean || value instanceof Long || value instanceof Double) {
            return value;
        }
        throw invalid(value + " is not a valid value for " + key);
    }

    static AmqpException invalid(String why) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, "Validation failed: " + why);
    }

    boolean applies(Target kind, String resource) {
        return target.includes(kind) && pattern.fits(resource);
    }
}
