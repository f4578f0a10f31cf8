package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.QueueSettings;
import java.util.List;
import java.util.Optional;

/**
 * Warns of an elastic queue that has a delivery limit and no outage detection, unless the user has turned that off
 * explicitly. In an outage, such a queue gives up on healthy messages. Any thread.
 */
public final class UnprotectedLimit {
    private UnprotectedLimit() {}

    public static Optional<String> warning(QueueRecord queue) {
        return isUnprotected(queue) ? Optional.of(message("queue '" + queue.name() + "'")) : Optional.empty();
    }

    /** The warning for the queues to which a policy with a delivery limit applies. */
    public static Optional<String> warning(VirtualHost vhost, Policy policy) {
        if (!policy.definition().containsKey(QueueSetting.DELIVERY_LIMIT.key())) {
            return Optional.empty();
        }
        List<String> names = vhost.ordinaryQueues()
                .filter(queue -> isUnprotected(queue) && applies(policy, queue.policy()))
                .map(QueueRecord::name)
                .sorted()
                .toList();
        String more = names.size() > 1 ? " and " + (names.size() - 1) + " more" : "";
        return names.stream().findFirst().map(name -> message("queue '" + name + "'" + more));
    }

    private static boolean applies(Policy policy, EffectivePolicy effective) {
        Policy applied = policy.operator() ? effective.operatorPolicy() : effective.policy();
        return applied != null && applied.name().equals(policy.name());
    }

    private static boolean isUnprotected(QueueRecord queue) {
        QueueSettings settings = queue.settings();
        return queue.isElastic()
                && settings.deliveryLimit().orElse(Integer.MAX_VALUE) < Integer.MAX_VALUE
                && !settings.retry().incidents().probesOutages()
                && queue.setting(QueueSetting.OUTAGE_DETECTION).value() == null;
    }

    private static String message(String queues) {
        return "outage detection is off for " + queues + ", so healthy messages reach the delivery limit while the"
                + " service behind the consumers is down. Set the policy key outage-detection or the argument"
                + " x-outage-detection to true, or to false to silence this warning";
    }
}
