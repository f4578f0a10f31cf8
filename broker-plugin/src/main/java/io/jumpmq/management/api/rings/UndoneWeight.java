package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.OperatorWeight;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An operator's weight on a ring that a later bind has replaced.
 *
 * @param weight the destination's weight now
 */
public record UndoneWeight(ExchangeRecord ring, OperatorWeight set, int weight) {

    /** Those of one ring, sorted by destination. */
    static List<UndoneWeight> on(VirtualHost vhost, ExchangeRecord ring) {
        List<OperatorWeight> all = vhost.operatorWeights().of(ring.name());
        if (all.isEmpty() || !(ring.router() instanceof ConsistentHashRouter router)) {
            return List.of();
        }
        Map<List<Object>, Integer> weights = new HashMap<>();
        router.state().weights().forEach((member, weight) -> weights.put(nameOf(member), weight));
        return all.stream()
                .map(set -> new UndoneWeight(ring, set, weights.getOrDefault(nameOf(set), 0)))
                .filter(one -> one.set.isUndoneAt(one.weight))
                .toList();
    }

    /** A row for the list of problems for each undone weight of a ring. Its age and author come from the ring's history. */
    public static List<Map<String, @Nullable Object>> problems(VirtualHost vhost, ExchangeRecord ring, long nowMillis) {
        List<UndoneWeight> undone = on(vhost, ring);
        Map<List<Object>, RingHistory.Entry> latest = new HashMap<>();
        if (!undone.isEmpty() && ring.router() instanceof ConsistentHashRouter router) {
            for (RingHistory.Entry entry : router.history()) {
                entry.change().weights().forEach((member, weight) -> {
                    if (weight.changed()) {
                        latest.putIfAbsent(nameOf(member), entry);
                    }
                });
                if (undone.stream().allMatch(one -> latest.containsKey(nameOf(one.set)))) {
                    break;
                }
            }
        }
        return undone.stream()
                .map(one -> one.problem(latest.get(nameOf(one.set)), nowMillis))
                .toList();
    }

    private static List<Object> nameOf(RingMember member) {
        return List.of(
                DestinationKind.of(member.destination()), member.destination().name());
    }

    private static List<Object> nameOf(OperatorWeight set) {
        return List.of(set.kind(), set.destination());
    }

    private Map<String, @Nullable Object> problem(RingHistory.@Nullable Entry change, long nowMillis) {
        boolean isByFile = change != null && change.user().equals(Authors.STARTUP);
        String cause = "A bind" + (isByFile ? " in load_definitions" : "") + " has changed its weight on the ring '"
                + ring.name() + "' from " + set.weight() + ", which an operator had set, to " + weight + ".";
        return new Problem(Documents.kind(set.kind()), ring.vhost(), set.destination())
                .is(ProblemKind.WEIGHT_UNDONE, change == null ? null : nowMillis - change.atMillis(), cause)
                .with("exchange", ring.name())
                .next(
                        advice() + (isByFile ? ", or also put it into the file" : "") + ". To accept the weight "
                                + weight + " instead, set that one.",
                        command());
    }

    RingWarnings.Warning warning() {
        return new RingWarnings.Warning(
                ProblemKind.WEIGHT_UNDONE.text(),
                "a bind has changed the weight of " + destination() + " from " + set.weight()
                        + ", which an operator had set, to " + weight + ". " + advice());
    }

    /** The line for the log. */
    String describe(String user) {
        return ring + ": a bind" + Authors.by(user) + " has changed the weight of "
                + destination() + " from " + set.weight() + ", which an operator had set, to " + weight
                + ", so keys have moved. " + advice() + ": " + command();
    }

    private String destination() {
        return Documents.kind(set.kind()) + " '" + set.destination() + "'";
    }

    private String advice() {
        return "Set the weight again" + (set.kind() == DestinationKind.QUEUE ? "" : " on the ring's page")
                + ", and pin it so that binds keep it";
    }

    private NextCommand command() {
        return pinning(ring, set.kind() == DestinationKind.QUEUE ? Map.of(set.destination(), set.weight()) : Map.of());
    }

    /** The command that pins queues' weights, or shows the history if there are none: it cannot pin an exchange. */
    static NextCommand pinning(ExchangeRecord ring, Map<String, Integer> queues) {
        if (queues.isEmpty()) {
            return new NextCommand("ring history", ring.vhost(), ring.name());
        }
        List<String> names = new ArrayList<>(List.of(ring.name()));
        queues.forEach((queue, weight) -> names.add(queue + "=" + weight));
        return new NextCommand("ring set", ring.vhost(), names.toArray(String[]::new))
                .with("--pin")
                .needing(Needs.RING_WEIGHT);
    }
}
