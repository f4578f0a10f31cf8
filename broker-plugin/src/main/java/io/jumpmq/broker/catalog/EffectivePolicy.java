package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The policies that apply to one queue or exchange: the user policy, the operator policy, and their merged definition.
 *
 * @param displaced the other matching policies, which do not apply
 */
public record EffectivePolicy(
        @Nullable Policy policy,
        @Nullable Policy operatorPolicy,
        Map<String, Object> definition,
        List<Policy> displaced) {
    public static final EffectivePolicy NONE = new EffectivePolicy(null, null, Map.of(), List.of());

    /** The matching policy with the highest priority wins. Among equal priorities, the first name wins. */
    static final Comparator<Policy> ORDER =
            Comparator.comparingInt(Policy::priority).reversed().thenComparing(Policy::name);

    public static EffectivePolicy of(Iterable<Policy> policies, Change.QueueDeclared queue) {
        if (HoldingNames.exchangeOf(queue.name(), queue.arguments()) != null) {
            return NONE;
        }
        boolean quorum = QueueArguments.isQuorum(queue.arguments());
        return of(policies, quorum ? Policy.Target.QUORUM_QUEUES : Policy.Target.CLASSIC_QUEUES, queue.name());
    }

    /**
     * Finds the policies of an exchange. None applies to the default exchange, even if a pattern matches its empty
     * name.
     */
    public static EffectivePolicy of(Iterable<Policy> policies, Change.ExchangeDeclared exchange) {
        return exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE)
                ? NONE
                : of(policies, Policy.Target.EXCHANGES, exchange.name());
    }

    private static EffectivePolicy of(Iterable<Policy> policies, Policy.Target kind, String name) {
        Policy user = null;
        Policy operator = null;
        List<Policy> matching = new ArrayList<>();
        for (Policy policy : policies) {
            if (policy.applies(kind, name)) {
                matching.add(policy);
                if (policy.operator()) {
                    operator = first(operator, policy);
                } else {
                    user = first(user, policy);
                }
            }
        }
        if (matching.isEmpty()) {
            return NONE;
        }
        matching.remove(user);
        matching.remove(operator);
        return new EffectivePolicy(user, operator, merged(user, operator), List.copyOf(matching));
    }

    private static Policy first(@Nullable Policy best, Policy other) {
        return best == null || ORDER.compare(other, best) < 0 ? other : best;
    }

    /**
     * Merges the definitions of a user policy and an operator policy. For limits, the tighter value wins. For other
     * settings, the operator's value wins.
     */
    private static Map<String, Object> merged(@Nullable Policy user, @Nullable Policy operator) {
        Map<String, Object> merged = new TreeMap<>();
        if (user != null) {
            merged.putAll(user.definition());
        }
        if (operator != null) {
            operator.definition()
                    .forEach((key, bound) ->
                            merged.merge(key, bound, (users, operators) -> combined(key, users, operators)));
        }
        return merged;
    }

    private static Object combined(String key, Object users, Object operators) {
        QueueOption option = QueueOption.of(key);
        if (option != null && option.isRate()) {
            return QueueOption.slower((String) users, (String) operators);
        }
        return users instanceof Long a && operators instanceof Long b ? tighter(key, a, b) : operators;
    }

    /**
     * Returns the stricter of two values of a key. A negative limit means unlimited. So does 0 for the consumer
     * timeout, the bucket prefetch and a ring's timeouts. For replica counts and minimum delays, the higher value is
     * stricter.
     */
    static long tighter(String key, long a, long b) {
        boolean zeroIsUnlimited = key.equals(Policy.CONSUMER_TIMEOUT)
                || key.equals(ElasticArguments.BUCKET_PREFETCH)
                || RingSettings.KEYS.contains(key);
        long lowest = zeroIsUnlimited ? 1 : 0;
        boolean isFloor = key.equals(GroupSize.POLICY_KEY) || QueueOption.of(key) == QueueOption.RETRY_MIN;
        return a < lowest || b < lowest || isFloor ? Math.max(a, b) : Math.min(a, b);
    }

    @Nullable Long number(String key) {
        return (Long) read(key);
    }

    public @Nullable String text(String key) {
        return (String) read(key);
    }

    private @Nullable Object read(String key) {
        if (!Policy.keys().contains(key)) {
            throw new IllegalArgumentException("the policy key " + key + " is not listed");
        }
        return definition.get(key);
    }
}
