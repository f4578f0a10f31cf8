package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.Rebinds;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.plugin.Destination;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The weights on a ring that binds have changed back and forth, because applications disagree about them, or a client
 * repeats its earlier binds when it reconnects. They share one row, which names the first, since a weight such as 100/N
 * changes for all of a ring's queues.
 *
 * @param flaps at least one
 */
public record FlappingWeight(ExchangeRecord ring, List<Flap> flaps) {
    /** The most weights that the advised command pins. */
    private static final int MAX_PINNED = 100;

    /**
     * One destination's weight.
     *
     * @param last the last bind that has restored an earlier weight
     * @param weight the weight now
     */
    record Flap(Destination destination, Rebinds.Rebind last, int weight) {
        private String kind() {
            return Documents.kind(DestinationKind.of(destination));
        }
    }

    /** Those of one exchange, sorted with the queues first. A pin or an operator's new weight ends one. */
    public static Optional<FlappingWeight> on(ExchangeRecord ring, long nowMillis) {
        if (!(ring.router() instanceof ConsistentHashRouter router)) {
            return Optional.empty();
        }
        List<Flap> all = new ArrayList<>();
        router.rebinds().all().forEach((destination, series) -> {
            Rebinds.Rebind last = series.lastReturn();
            if (last != null && last.isFlap() && last.isRecent(nowMillis)) {
                all.add(new Flap(destination, last, series.weight()));
            }
        });
        Map<RingMember, Integer> weights =
                all.isEmpty() ? Map.of() : router.state().weights();
        all.removeIf(one -> weights.getOrDefault(new RingMember(one.destination), 0) != one.weight);
        all.sort(Comparator.comparing((Flap one) -> !one.destination.isQueue())
                .thenComparing(one -> one.destination.name()));
        return all.isEmpty() ? Optional.empty() : Optional.of(new FlappingWeight(ring, all));
    }

    private Flap first() {
        return flaps.get(0);
    }

    /** The row has a time instead of an age, so that it is equal on all nodes that report it. */
    public Map<String, @Nullable Object> problem() {
        String cause = "Binds have changed its weight on the ring '" + ring.name() + "' back and forth, most recently "
                + change() + " at " + Documents.time(first().last.atMillis()) + "." + others()
                + " Each change moves keys.";
        return new Problem(first().kind(), ring.vhost(), first().destination.name())
                .is(ProblemKind.WEIGHT_FLAPPING, null, cause)
                .with("exchange", ring.name())
                .next(advice() + ".", command());
    }

    Warning warning() {
        return new Warning(
                ProblemKind.WEIGHT_FLAPPING.text(),
                "binds have changed the weight of " + first().kind() + " '"
                        + first().destination.name() + "' back and forth, most recently " + change() + "." + others()
                        + " " + advice());
    }

    /** The end of the log's line. */
    String describe() {
        return "It has had that weight before. " + advice() + ": " + command();
    }

    private String change() {
        return "from " + first().last.before() + " to " + first().last.after();
    }

    private String others() {
        return flaps.size() == 1 ? "" : " They do that to " + flaps.size() + " of the ring's weights.";
    }

    private String advice() {
        return "Let all applications bind with one weight, which ends this within a day. A client may also repeat its"
                + " earlier binds when it reconnects: let it unbind the earlier key, as docs/reference/rings.md shows."
                + " Or pin the right weight" + (first().destination.isQueue() ? "" : " on the ring's page");
    }

    private NextCommand command() {
        Map<String, Integer> queues = new LinkedHashMap<>();
        flaps.stream()
                .filter(one -> one.destination.isQueue())
                .limit(MAX_PINNED)
                .forEach(one -> queues.put(one.destination.name(), one.weight));
        return UndoneWeight.pinning(ring, queues);
    }
}
