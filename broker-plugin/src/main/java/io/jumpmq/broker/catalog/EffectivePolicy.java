package io.jumpmq.broker.catalog;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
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
            operator.definition().forEach((key, bound) -> merged.merge(key, bound, precedenceOf(key)::ofPolicies));
        }
        return merged;
    }

    private static Precedence precedenceOf(String key) {
        QueueSetting setting = QueueSetting.ofPolicyKey(key);
        Precedence ofOthers = RingSettings.KEYS.contains(key) ? Precedence.LOWER_UNLESS_ZERO : Precedence.POLICY;
        return setting == null
                ? ofOthers
                : Objects.requireNonNull(setting.rule().precedence());
    }

    /**
     * The policies that can match the object after one was set or deleted: those that match now, with that change. They are in
     * the order of {@link VirtualHost#policies}.
     *
     * @param next null if the policy was deleted
     */
    List<Policy> candidatesAfter(String name, boolean operator, @Nullable Policy next) {
        Stream<Policy> others = Stream.concat(
                        Stream.of(policy, operatorPolicy).filter(Objects::nonNull), displaced.stream())
                .filter(other -> other.operator() != operator || !other.name().equals(name));
        return Stream.concat(others, Stream.ofNullable(next))
                .sorted(Comparator.comparing(Policy::operator).thenComparing(Policy::name))
                .toList();
    }

    /** The policy that gives a key this value; null if neither does. */
    @Nullable Policy sourceOf(String key, Object value) {
        if (operatorPolicy != null && value.equals(operatorPolicy.definition().get(key))) {
            return operatorPolicy;
        }
        return policy != null && value.equals(policy.definition().get(key)) ? policy : null;
    }

    /** The merged definition, with each value as its policy was given it. */
    public Map<String, Object> declared() {
        Map<String, Object> declared = new TreeMap<>(definition);
        declared.replaceAll((key, value) -> Objects.requireNonNull(
                Objects.requireNonNull(sourceOf(key, value)).declared().get(key)));
        return declared;
    }

    /** The number that the operator policy gives a setting. */
    OptionalLong ofOperator(QueueSetting setting) {
        return operatorPolicy != null && operatorPolicy.definition().get(setting.key()) instanceof Long number
                ? OptionalLong.of(number)
                : OptionalLong.empty();
    }

    public @Nullable String text(String key) {
        return (String) definition.get(key);
    }
}
