package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.QueueSettings;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A combination of settings that turns off one of a queue's protections as a side effect. A user who turns that
 * protection off explicitly gets no warning. Any thread.
 */
public enum QueueWarning {
    /** An elastic queue has a delivery limit and no outage detection, so it gives up on healthy messages in an outage. */
    UNPROTECTED_LIMIT(QueueSetting.DELIVERY_LIMIT) {
        @Override
        boolean appliesTo(QueueRecord queue) {
            QueueSettings settings = queue.settings();
            return queue.isElastic()
                    && settings.deliveryLimit().orElse(Integer.MAX_VALUE) < Integer.MAX_VALUE
                    && !settings.retry().incidents().probesOutages()
                    && queue.setting(QueueSetting.OUTAGE_DETECTION).value() == null;
        }

        @Override
        String message(String queues, QueueRecord first) {
            return "outage detection is off for " + queues + ", so healthy messages reach the delivery limit while the"
                    + " service behind the consumers is down. Set the policy key outage-detection or the argument"
                    + " x-outage-detection to true, or to false to silence this warning";
        }
    },

    /** A queue has the strategy at-least-once, explicitly or by its type, but its overflow or its type rules that out. */
    AT_MOST_ONCE(QueueSetting.OVERFLOW, QueueSetting.DEAD_LETTER_STRATEGY, QueueSetting.DEAD_LETTER_EXCHANGE) {
        @Override
        boolean appliesTo(QueueRecord queue) {
            QueueSettings settings = queue.settings();
            return settings.deadLetterExchange() != null
                    && !settings.deadLettersAtLeastOnce()
                    && "at-least-once"
                            .equals(queue.setting(QueueSetting.DEAD_LETTER_STRATEGY)
                                    .value());
        }

        @Override
        String message(String queues, QueueRecord first) {
            String remedy = first.settings().quorum()
                    ? "the overflow reject-publish, but " + overflowAndRemedy(first.setting(QueueSetting.OVERFLOW))
                            + ", or set dead-letter-strategy to at-most-once to silence this warning"
                    : "the queue type quorum or elastic. Replace the classic queue, or apply the policy only to"
                            + " quorum_queues to silence this warning";
            return "dead letters are delivered at most once for " + queues + ", so they are lost if their target is"
                    + " missing or full. At-least-once needs " + remedy;
        }
    };

    /** The settings by which a policy can cause the warning. */
    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
    private final Set<QueueSetting> causes;

    QueueWarning(QueueSetting... causes) {
        this.causes = Set.of(causes);
    }

    abstract boolean appliesTo(QueueRecord queue);

    /** @param queues names the affected queues, beginning with {@code first} */
    abstract String message(String queues, QueueRecord first);

    /** All warnings about a queue, as one text. */
    public static Optional<String> allOf(QueueRecord queue) {
        return joined(warning -> warning.of(queue));
    }

    /** All warnings about the queues to which a policy applies, as one text. */
    public static Optional<String> allOf(VirtualHost vhost, Policy policy) {
        return joined(warning -> warning.of(vhost, policy));
    }

    public Optional<String> of(QueueRecord queue) {
        return appliesTo(queue) ? Optional.of(message("queue '" + queue.name() + "'", queue)) : Optional.empty();
    }

    /** Whether a policy's own warning covers this queue, if the queue has the warning. */
    public boolean isCausedBy(Policy policy, QueueRecord queue) {
        Policy applied = policy.operator()
                ? queue.policy().operatorPolicy()
                : queue.policy().policy();
        return applied != null && applied.name().equals(policy.name()) && hasCause(policy);
    }

    private Optional<String> of(VirtualHost vhost, Policy policy) {
        if (!hasCause(policy)) {
            return Optional.empty();
        }
        List<QueueRecord> queues = vhost.ordinaryQueues()
                .filter(queue -> appliesTo(queue) && isCausedBy(policy, queue))
                .sorted(Comparator.comparing(QueueRecord::name))
                .toList();
        String more = queues.size() > 1 ? " and " + (queues.size() - 1) + " more" : "";
        return queues.stream().findFirst().map(first -> message("queue '" + first.name() + "'" + more, first));
    }

    private boolean hasCause(Policy policy) {
        return causes.stream().map(QueueSetting::key).anyMatch(policy.definition()::containsKey);
    }

    private static Optional<String> joined(Function<QueueWarning, Optional<String>> text) {
        return Stream.of(values())
                .map(text)
                .flatMap(Optional::stream)
                .reduce((earlier, later) -> earlier + ". Also, " + later);
    }

    private static String overflowAndRemedy(EffectiveSetting overflow) {
        String sets = " sets " + overflow.value() + ". Change that to reject-publish";
        return switch (overflow.source()) {
            case DEFAULT ->
                "the default is " + overflow.value()
                        + ". Set the policy key overflow or the argument x-overflow to reject-publish";
            case ARGUMENT -> "the argument x-overflow" + sets + " with jumpmq queues change";
            case POLICY -> "the policy '" + overflow.policy() + "'" + sets;
            case OPERATOR_POLICY -> "the operator policy '" + overflow.policy() + "'" + sets;
        };
    }
}
