package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.Author;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.RingWeight;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.plugin.Destination;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A weight on a ring that an operator or a file had set, and that a later bind has replaced.
 *
 * @param weight the destination's weight now
 */
public record UndoneWeight(ExchangeRecord ring, RingWeight set, int weight) {

    /** Those of one ring, sorted by destination. */
    static List<UndoneWeight> on(VirtualHost vhost, ExchangeRecord ring) {
        List<RingWeight> all = vhost.ringWeights().of(ring.name());
        if (all.isEmpty() || !(ring.router() instanceof ConsistentHashRouter router)) {
            return List.of();
        }
        Map<RingMember, Integer> weights = router.weights();
        List<UndoneWeight> undone = new ArrayList<>();
        for (RingWeight set : all) {
            Destination destination = set.kind() == DestinationKind.QUEUE
                    ? vhost.queue(set.destination())
                    : vhost.exchange(set.destination());
            int weight = destination == null ? 0 : weights.getOrDefault(new RingMember(destination), 0);
            if (set.isUndoneAt(weight)) {
                undone.add(new UndoneWeight(ring, set, weight));
            }
        }
        return undone;
    }

    /** A row for the list of problems for each undone weight of a ring. Its age comes from the ring's history. */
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

    private static List<Object> nameOf(RingWeight set) {
        return List.of(set.kind(), set.destination());
    }

    private Map<String, @Nullable Object> problem(RingHistory.@Nullable Entry change, long nowMillis) {
        String binder = set.binder().isEmpty() && change != null ? change.user() : set.binder();
        String cause = "A bind" + Authors.by(binder) + " has changed its weight on the ring '" + ring.name() + "' "
                + change() + ".";
        return new Problem(Documents.kind(set.kind()), ring.vhost(), set.destination())
                .is(ProblemKind.WEIGHT_UNDONE, change == null ? null : nowMillis - change.atMillis(), cause)
                .with("exchange", ring.name())
                .with("weight", weight)
                .with("undone_weight", set.weight())
                .next(advice(binder) + ". " + acceptance(), command(binder));
    }

    Warning warning() {
        return new Warning(
                ProblemKind.WEIGHT_UNDONE.text(),
                "a bind has changed the weight of " + destination() + " " + change() + ". " + advice(set.binder()));
    }

    /** The line for the log. */
    String describe(String binder) {
        return ring + ": a bind" + Authors.by(binder) + " has changed the weight of " + destination() + " " + change()
                + ", so keys have moved. " + advice(binder) + ": " + command(binder);
    }

    private String destination() {
        return Documents.kind(set.kind()) + " '" + set.destination() + "'";
    }

    private String change() {
        return "from " + set.weight() + ", which " + author() + " had set, to " + weight;
    }

    private String author() {
        String name = set.author().name();
        if (set.author().role() == Author.Role.FILE) {
            return isSetAtStartup() ? "load_definitions" : "an import" + Authors.by(name);
        }
        return name.isEmpty() ? "an operator" : "user '" + name + "'";
    }

    private boolean isSetAtStartup() {
        return set.author().name().equals(Authors.STARTUP);
    }

    /** Whether a start has brought back a removed queue. Such a queue may have no consumer, so its messages must move. */
    private boolean isRevivedBy(String binder) {
        return set.weight() == 0 && set.kind() == DestinationKind.QUEUE && binder.equals(Authors.STARTUP);
    }

    private String advice(String binder) {
        if (isRevivedBy(binder)) {
            return "Remove the queue and its binding from the file, and then retire the queue again";
        }
        String pin = "Set the weight again" + (set.kind() == DestinationKind.QUEUE ? "" : " on the ring's page")
                + ", and pin it so that binds keep it";
        if (binder.equals(Authors.STARTUP)) {
            return pin
                    + (set.weight() == 0
                            ? ", or also remove the binding from the file"
                            : ", or also put it into the file");
        }
        return set.weight() == 0 ? pin + ". A deletion ends the pin, so first stop the application that binds it" : pin;
    }

    private String acceptance() {
        return "To accept the weight " + weight + " instead, "
                + (isSetAtStartup()
                        ? "put it into the file. The next import then ends this problem."
                        : "set that one.");
    }

    private NextCommand command(String binder) {
        if (isRevivedBy(binder)) {
            return new NextCommand("ring drain", ring.vhost(), ring.name(), set.destination())
                    .with("--move")
                    .needing(Needs.RETIREMENT);
        }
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
