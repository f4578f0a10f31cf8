package io.jumpmq.broker.catalog;

import io.jumpmq.security.NamePattern;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * Settings for all queues and exchanges whose names match a pattern. If several policies match, the one with the
 * highest priority applies. An operator policy applies in addition to a user policy, and the tighter of two limits
 * wins.
 *
 * @param pattern may match anywhere in the name
 * @param operator whether it is an operator policy, which users cannot override
 * @param definition what its values mean: {@link String}, {@link Boolean}, {@link Double}, and whole numbers as {@link Long}
 * @param declared the values as they were given, in which a number or a boolean may be text
 */
public record Policy(
        String name,
        NamePattern pattern,
        Target target,
        int priority,
        Map<String, Object> definition,
        boolean operator,
        Map<String, Object> declared) {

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

        /** Whether a policy with this target applies to the given kind of object. {@link #QUEUES} stands for either type. */
        boolean includes(Target kind) {
            boolean isForOneType = this == CLASSIC_QUEUES || this == QUORUM_QUEUES;
            return this == ALL
                    || this == kind
                    || (this == QUEUES && kind != EXCHANGES)
                    || (isForOneType && kind == QUEUES);
        }
    }

    static final String ALTERNATE_EXCHANGE = "alternate-exchange";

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

    /** The keys that are accepted, but have no effect. */
    static Set<String> keysWithoutEffect() {
        return IGNORED;
    }

    /**
     * Validates the policy.
     *
     * @throws AmqpException PRECONDITION_FAILED, with RabbitMQ's text, if a setting is invalid
     */
    public Policy(
            String name,
            NamePattern pattern,
            Target target,
            int priority,
            Map<String, Object> declared,
            boolean operator) {
        this(name, pattern, target, priority, meaningOf(declared, operator), operator, stored(declared));
    }

    private static Map<String, Object> meaningOf(Map<String, Object> declared, boolean operator) {
        if (declared.isEmpty()) {
            throw invalid("no policy provided");
        }
        List<String> unknown = declared.keySet().stream()
                .filter(key -> !isKnown(key, operator))
                .sorted()
                .toList();
        if (!unknown.isEmpty()) {
            throw invalid(unknown + " are not recognised " + (operator ? "operator policy" : "policy") + " settings");
        }
        Map<String, Object> checked = new TreeMap<>();
        declared.forEach((key, value) -> checked.put(key, checked(key, value)));
        return checked;
    }

    private static boolean isKnown(String key, boolean operator) {
        QueueSetting setting = QueueSetting.ofPolicyKey(key);
        return setting == null
                ? IGNORED.contains(key)
                        || RingSettings.KEYS.contains(key)
                        || (!operator && key.equals(ALTERNATE_EXCHANGE))
                : !operator || setting.rule().isForOperators();
    }

    private static Map<String, Object> stored(Map<String, Object> declared) {
        Map<String, Object> stored = new TreeMap<>();
        declared.forEach((key, value) -> stored.put(
                key, Objects.requireNonNullElseGet(SettingValues.storable(value), () -> checked(key, value))));
        return stored;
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
        QueueSetting setting = QueueSetting.ofPolicyKey(key);
        if (setting != null) {
            SettingValues values = setting.rule().values();
            return orRefuse(
                    values.parser().apply(given), () -> values.policyFault().apply(key, given));
        } else if (RingSettings.KEYS.contains(key)) {
            return orRefuse(
                    RingSettings.parse(key, given),
                    () -> "invalid " + key + ": " + RingSettings.expected(key) + ", got " + given);
        } else if (key.equals(ALTERNATE_EXCHANGE) && !(given instanceof String)) {
            throw invalid(given + " is not a valid alternate exchange name");
        }
        return orRefuse(SettingValues.storable(given), () -> given + " is not a valid value for " + key);
    }

    private static Object orRefuse(@Nullable Object value, Supplier<String> why) {
        if (value == null) {
            throw invalid(why.get());
        }
        return value;
    }

    static AmqpException invalid(String why) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, "Validation failed: " + why);
    }
}
