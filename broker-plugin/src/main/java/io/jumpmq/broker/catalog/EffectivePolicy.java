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
        return of(policies, PolicyMatcher.of(queue));
    }

    public static EffectivePolicy of(Iterable<Policy> policies, Change.ExchangeDeclared exchange) {
        return of(policies, PolicyMatcher.of(exchange));
    }

    static EffectivePolicy of(Iterable<Policy> policies, PolicyMatcher matcher) {
        List<Policy> matching = new ArrayList<>();
        for (Policy policy : policies) {
            if (matcher.isMatchedBy(policy)) {
                matching.add(policy);
            }
        }
        return among(matching);
    }

    private static EffectivePolicy among(List<Policy> matching) {
        if (matching.isEmpty()) {
            return NONE;
        }
        Policy user = first(matching, false);
        Policy operator = first(matching, true);
        List<Policy> displaced = new ArrayList<>(matching);
        displaced.remove(user);
        displaced.remove(operator);
        return new EffectivePolicy(user, operator, merged(user, operator), List.copyOf(displaced));
    }

    private static @Nullable Policy first(List<Policy> policies, boolean operator) {
        return policies.stream()
                .filter(policy -> policy.operator() == operator)
                .min(ORDER)
                .orElse(null);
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
     * The effective policy after one policy was set or deleted. Only the new policy is matched.
     *
     * @param next null if the policy was deleted
     */
    EffectivePolicy after(@Nullable Policy previous, @Nullable Policy next, PolicyMatcher matcher) {
        Policy added = next != null && matcher.isMatchedBy(next) ? next : null;
        if (added == null && (previous == null || !isMatchedBy(previous))) {
            return this;
        }
        Stream<Policy> others = Stream.concat(
                        Stream.of(policy, operatorPolicy).filter(Objects::nonNull), displaced.stream())
                .filter(other -> !other.equals(previous));
        // This is the order of VirtualHost.policies.
        return among(Stream.concat(others, Stream.ofNullable(added))
                .sorted(Comparator.comparing(Policy::operator).thenComparing(Policy::name))
                .toList());
    }

    private boolean isMatchedBy(Policy one) {
        return one.equals(policy) || one.equals(operatorPolicy) || displaced.contains(one);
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
