package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.Policy.Target;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Two policies that match the same queues or exchanges, so that one displaces the other. An operator policy conflicts
 * only with other operator policies. Any thread.
 *
 * @param objects the number of queues and exchanges that both match; 0 if they only have the same pattern so far
 * @param example one of these objects, such as {@code queue 'orders'}; null if there is none
 */
public record PolicyConflict(
        Policy applied,
        Policy displaced,
        int objects,
        @Nullable String example) {
    private static final List<Target> KINDS = List.of(Target.CLASSIC_QUEUES, Target.QUORUM_QUEUES, Target.EXCHANGES);

    private record Pair(boolean operator, String applied, String displaced) {}

    /** One conflict for each pair of policies, ordered by their names. */
    public static List<PolicyConflict> in(VirtualHost vhost) {
        List<Policy> policies = vhost.policies();
        if (policies.size() < 2) {
            return List.of();
        }
        Map<Pair, PolicyConflict> byPair = new LinkedHashMap<>();
        vhost.ordinaryQueues().forEach(queue -> addAll(byPair, of(queue)));
        vhost.exchanges().forEach(exchange -> addAll(byPair, of(exchange)));
        policies.stream()
                .collect(Collectors.groupingBy(policy -> List.of(policy.operator(), policy.pattern())))
                .values()
                .forEach(alike -> addAll(byPair, ofOnePattern(alike)));
        return byPair.values().stream()
                .sorted(Comparator.comparing((PolicyConflict one) -> one.displaced.name())
                        .thenComparing(one -> one.applied.name()))
                .toList();
    }

    public static List<PolicyConflict> of(QueueRecord queue) {
        return of(queue.policy(), Target.QUEUES, "queue", queue.name());
    }

    public static List<PolicyConflict> of(ExchangeRecord exchange) {
        return of(exchange.policy(), Target.EXCHANGES, "exchange", exchange.name());
    }

    private static List<PolicyConflict> of(EffectivePolicy effective, Target kind, String noun, String name) {
        List<PolicyConflict> conflicts = new ArrayList<>();
        for (Policy displaced : effective.displaced()) {
            if (hasEffect(displaced, kind)) {
                Policy applied = displaced.operator() ? effective.operatorPolicy() : effective.policy();
                conflicts.add(
                        new PolicyConflict(Objects.requireNonNull(applied), displaced, 1, noun + " '" + name + "'"));
            }
        }
        return conflicts;
    }

    /**
     * Returns the conflicts among policies with the same pattern, even if no object matches it yet. Operators often set
     * policies before applications declare their queues.
     */
    private static List<PolicyConflict> ofOnePattern(List<Policy> policies) {
        List<PolicyConflict> conflicts = new ArrayList<>();
        for (Target kind : KINDS) {
            List<Policy> matching = policies.stream()
                    .filter(policy -> policy.target().includes(kind))
                    .sorted(EffectivePolicy.ORDER)
                    .toList();
            matching.stream()
                    .skip(1)
                    .filter(displaced -> hasEffect(displaced, kind))
                    .forEach(displaced -> conflicts.add(new PolicyConflict(matching.get(0), displaced, 0, null)));
        }
        return conflicts;
    }

    /**
     * Whether a policy has a key that affects this kind of object. Queue keys have no effect on an exchange, and vice
     * versa.
     */
    private static boolean hasEffect(Policy policy, Target kind) {
        return policy.definition().keySet().stream().anyMatch(key -> IgnoredSettings.inPolicy(key, kind) == null);
    }

    private static void addAll(Map<Pair, PolicyConflict> byPair, List<PolicyConflict> conflicts) {
        for (PolicyConflict conflict : conflicts) {
            byPair.merge(
                    new Pair(conflict.applied.operator(), conflict.applied.name(), conflict.displaced.name()),
                    conflict,
                    (first, next) -> new PolicyConflict(
                            first.applied, first.displaced, first.objects + next.objects, first.example));
        }
    }

    /** The keys of the displaced policy that the applied one does not set. A policy for exchanges leaves the queues their keys. */
    public List<String> lostKeys() {
        return displaced.definition().keySet().stream()
                .filter(key -> !applied.definition().containsKey(key))
                .filter(key -> applied.target() != Target.EXCHANGES || QueueSetting.ofPolicyKey(key) == null)
                .toList();
    }

    /** The warning for operators, with the reason and the remedy. */
    public String message() {
        String noun = applied.operator() ? "operator policy" : "policy";
        String where = example == null
                ? "everything that their common pattern will match"
                : example + (objects > 1 ? " and " + (objects - 1) + " more" : "");
        String why = applied.priority() > displaced.priority()
                ? "has the higher priority"
                : "has the same priority and comes first by name";
        String fact = "%s '%s' displaces '%s' on %s: only one %s applies, and '%s' %s"
                .formatted(noun, applied.name(), displaced.name(), where, noun, applied.name(), why);
        List<String> lost = lostKeys();
        return lost.isEmpty()
                ? fact
                : "%s. To keep %s in effect, add %s to '%s'"
                        .formatted(fact, String.join(", ", lost), lost.size() == 1 ? "it" : "them", applied.name());
    }
}
