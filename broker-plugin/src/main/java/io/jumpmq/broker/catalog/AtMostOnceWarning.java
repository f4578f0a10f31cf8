package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.QueueSettings;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The warning that a queue has the dead-letter strategy at-least-once, explicitly or by its type, but its overflow or its
 * type rules that out. A user who chooses at-most-once gets no warning. Any thread.
 */
public final class AtMostOnceWarning {
    /** The settings by which a policy can cause the warning. */
    private static final Set<QueueSetting> CAUSES =
            Set.of(QueueSetting.OVERFLOW, QueueSetting.DEAD_LETTER_STRATEGY, QueueSetting.DEAD_LETTER_EXCHANGE);

    private AtMostOnceWarning() {}

    public static Optional<String> of(QueueRecord queue) {
        return appliesTo(queue) ? Optional.of(message("queue '" + queue.name() + "'", queue)) : Optional.empty();
    }

    /** The warning about the queues to which a policy applies. */
    public static Optional<String> of(VirtualHost vhost, Policy policy) {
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

    /** Whether a policy's own warning covers this queue, if the queue has the warning. */
    public static boolean isCausedBy(Policy policy, QueueRecord queue) {
        Policy applied = policy.operator()
                ? queue.policy().operatorPolicy()
                : queue.policy().policy();
        return applied != null && applied.name().equals(policy.name()) && hasCause(policy);
    }

    private static boolean hasCause(Policy policy) {
        return CAUSES.stream().map(QueueSetting::key).anyMatch(policy.definition()::containsKey);
    }

    private static boolean appliesTo(QueueRecord queue) {
        QueueSettings settings = queue.settings();
        return settings.deadLetterExchange() != null
                && !settings.deadLettersAtLeastOnce()
                && "at-least-once"
                        .equals(queue.setting(QueueSetting.DEAD_LETTER_STRATEGY).value());
    }

    /** @param queues names the affected queues, beginning with {@code first} */
    private static String message(String queues, QueueRecord first) {
        String remedy = first.settings().quorum()
                ? "the overflow reject-publish, but " + overflowAndRemedy(first.setting(QueueSetting.OVERFLOW))
                        + ", or set dead-letter-strategy to at-most-once to silence this warning"
                : "the queue type quorum or elastic. Replace the classic queue, or apply the policy only to"
                        + " quorum_queues to silence this warning";
        return "dead letters are delivered at most once for " + queues + ", so they are lost if their target is"
                + " missing or full. At-least-once needs " + remedy;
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
