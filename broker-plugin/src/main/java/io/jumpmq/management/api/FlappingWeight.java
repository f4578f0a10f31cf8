package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.Rebinds;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.plugin.Destination;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A weight on a ring that binds have changed back and forth, because applications disagree about it.
 *
 * @param last the last bind that has restored an earlier weight
 * @param weight the destination's weight now
 */
record FlappingWeight(ExchangeRecord ring, Destination destination, Rebinds.Rebind last, int weight) {
    /** Those of one exchange, sorted by destination. A pin or an operator's new weight ends one. */
    static List<FlappingWeight> on(ExchangeRecord ring, long nowMillis) {
        if (!(ring.router() instanceof ConsistentHashRouter router)) {
            return List.of();
        }
        List<FlappingWeight> all = new ArrayList<>();
        router.rebinds().all().forEach((destination, series) -> {
            Rebinds.Rebind last = series.lastReturn();
            if (last != null && last.isFlap() && last.isRecent(nowMillis)) {
                all.add(new FlappingWeight(ring, destination, last, series.weight()));
            }
        });
        Map<RingMember, Integer> weights =
                all.isEmpty() ? Map.of() : router.state().weights();
        return all.stream()
                .filter(one -> weights.getOrDefault(new RingMember(one.destination), 0) == one.weight)
                .sorted(Comparator.comparing(FlappingWeight::name))
                .toList();
    }

    private DestinationKind kind() {
        return DestinationKind.of(destination);
    }

    private String name() {
        return destination.name();
    }

    /** The row has a time instead of an age, so that it is equal on all nodes that report it. */
    Map<String, @Nullable Object> problem() {
        String cause = "Binds have changed its weight on the ring '" + ring.name() + "' back and forth, most recently "
                + change() + " at " + Documents.time(last.atMillis()) + ". Each change moves keys.";
        return new Problem(Documents.kind(kind()), ring.vhost(), name())
                .is(ProblemKind.WEIGHT_FLAPPING, null, cause)
                .with("exchange", ring.name())
                .next(advice() + ".", command());
    }

    RingWarnings.Warning warning() {
        return new RingWarnings.Warning(
                ProblemKind.WEIGHT_FLAPPING.text(),
                "binds have changed the weight of " + Documents.kind(kind()) + " '" + name()
                        + "' back and forth, most recently " + change() + ". " + advice());
    }

    /** The end of the log's line. */
    String describe() {
        return "It has had that weight before. " + advice() + ": " + command();
    }

    private String change() {
        return "from " + last.before() + " to " + last.after();
    }

    private String advice() {
        return "Let all applications bind with one weight, which ends this within a day, or pin the right one"
                + (kind() == DestinationKind.QUEUE ? "" : " on the ring's page");
    }

    private NextCommand command() {
        return UndoneWeight.pinning(ring, kind(), name(), weight);
    }
}
