package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.value.FieldTable;
import java.util.Locale;
import java.util.OptionalInt;

/** Reads the options for delayed retries and for the delivery limit. */
final class RetryArguments {
    /**
     * The default maximum delay if a multiplier is set; the queue type elastic has its own default. Without a
     * multiplier the maximum defaults to the minimum, as in RabbitMQ, but that default would leave a multiplier without
     * effect.
     */
    private static final long DEFAULT_EXPONENTIAL_MAX_MILLIS = 3_600_000;

    private RetryArguments() {}

    /** @param ownLimit the delivery limit that an argument or a policy sets; {@link Integer#MAX_VALUE} for unlimited */
    static RetrySettings settings(
            Change.QueueDeclared declared,
            EffectivePolicy policy,
            boolean hasDeadLetterExchange,
            OptionalInt ownLimit) {
        FieldTable arguments = declared.arguments();
        boolean hasElasticType = ElasticType.isNamedIn(arguments);
        RetrySettings.Type type = QueueOption.RETRY_TYPE.value(arguments, policy) instanceof String word
                ? RetrySettings.Type.valueOf(word.toUpperCase(Locale.ROOT))
                : RetrySettings.Type.DISABLED;
        long floor = operatorsFloor(policy);
        long min = Math.max(floor, QueueOption.RETRY_MIN.value(arguments, policy) instanceof Long millis ? millis : 0);
        double multiplier = QueueOption.RETRY_MULTIPLIER.value(arguments, policy) instanceof Double factor
                ? factor
                : RetrySettings.LINEAR;
        long exponentialMax = hasElasticType ? ElasticType.MAX_DELAY_MILLIS : DEFAULT_EXPONENTIAL_MAX_MILLIS;
        long defaultMax = multiplier == RetrySettings.LINEAR ? min : Math.max(min, exponentialMax);
        long given = QueueOption.RETRY_MAX.value(arguments, policy) instanceof Long millis ? millis : defaultMax;
        long max = given == 0 ? min : Math.max(given, floor);
        Object atLimit = QueueOption.ON_DELIVERY_LIMIT.value(arguments, policy);
        if (atLimit == null && hasElasticType) {
            atLimit = ElasticType.onDeliveryLimit(hasDeadLetterExchange);
        }
        boolean pauses = declared.elastic() && "pause".equals(atLimit);
        // The queue type elastic counts basic.nack as a failure, like basic.reject, but only with the retry type "all".
        // The retry types "failed" and "returned" depend on the difference between the two.
        boolean failsNacks = hasElasticType && type == RetrySettings.Type.ALL;
        // Users who have set a limit expect every failure to count towards it, unless they ask for outage detection.
        boolean probes = QueueOption.OUTAGE_DETECTION.value(arguments, policy) instanceof Boolean isOn
                ? isOn && declared.elastic()
                : hasElasticType && ownLimit.orElse(Integer.MAX_VALUE) == Integer.MAX_VALUE;
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(
                hasElasticType, hasElasticType && ownLimit.isEmpty(), probes, hasElasticType || probes);
        return new RetrySettings(type, min, max, multiplier, pauses, failsNacks, floor, incidents);
    }

    /**
     * Returns the operator policy's {@code delayed-retry-min}, or 0 if it sets none. No argument or user policy can set
     * a lower delay.
     */
    private static long operatorsFloor(EffectivePolicy policy) {
        Policy operator = policy.operatorPolicy();
        return operator != null && operator.definition().get("delayed-retry-min") instanceof Long millis ? millis : 0;
    }

    static boolean isMaximumBelowMinimum(QueueRecord queue) {
        RetrySettings retry = queue.settings().retry();
        return retry.isEnabled() && retry.maxMillis() < retry.minMillis();
    }

    /**
     * Whether delayed retry is off because a setting that it needs is missing, and not because it is explicitly
     * disabled. This is also true for a queue without any retry setting.
     */
    static boolean isIncomplete(QueueRecord queue) {
        return !queue.settings().retry().isEnabled()
                && !"disabled".equals(QueueOption.RETRY_TYPE.value(queue.arguments(), queue.policy()));
    }
}
