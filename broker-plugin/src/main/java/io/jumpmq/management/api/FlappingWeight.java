package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.Rebinds;
import io.jumpmq.broker.exchange.RingMember;
import java.time.Duration;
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
record FlappingWeight(ExchangeRecord ring, Rebinds.Rebind last, int weight) {
    /** It is reported for this long after its last return, since the applications may bind only when they start. */
    static final Duration REPORTED_FOR = Duration.ofHours(24);

    /** Those of one exchange, sorted by destination. A pin or an operator's new weight ends one. */
    static List<FlappingWeight> on(VirtualHost vhost, ExchangeRecord ring, long nowMillis) {
        if (!(ring.router() instanceof ConsistentHashRouter router)) {
            return List.of();
        }
        List<FlappingWeight> all = new ArrayList<>();
        for (Rebinds.Series series : router.rebinds().all()) {
            Rebinds.Rebind last = series.lastReturn();
            if (last != null && nowMillis - last.atMillis() < REPORTED_FOR.toMillis()) {
                all.add(new FlappingWeight(ring, last, series.weight()));
            }
        }
        Map<RingMember, Integer> weights =
                all.isEmpty() ? Map.of() : router.state().weights();
        return all.stream()
                .filter(one -> weights.getOrDefault(new RingMember(one.last.destination()), 0) == one.weight)
                .filter(one -> vhost.operatorWeights().pin(ring.name(), one.kind(), one.name()) == null)
                .sorted(Comparator.comparing(FlappingWeight::name))
                .toList();
    }

    private DestinationKind kind() {
        return DestinationKind.of(last.destination());
    }

    private String name() {
        return last.destination().name();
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
        return "Let all applications bind with one weight, or pin the right one"
                + (kind() == DestinationKind.QUEUE ? "" : " on the ring's page");
    }

    private NextCommand command() {
        return UndoneWeight.pinning(ring, kind(), name(), weight);
    }
}
