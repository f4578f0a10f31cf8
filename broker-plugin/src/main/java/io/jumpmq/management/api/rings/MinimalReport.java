package io.jumpmq.management.api.rings;

import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.management.api.rings.document.Scaling;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.ScaledWeights;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Puts a {@link MinimalChange} into words: the reasons to refuse it, with advice, and its part of a preview.
 *
 * @param <D> how the ring identifies a destination
 */
public final class MinimalReport<D> {
    /** How messages name a ring's destinations. */
    public record Names<D>(Function<D, String> of, Predicate<D> isQueue) {}

    private final MinimalChange<D> change;
    private final ScaledWeights<D> scaled;
    private final Names<D> names;

    public MinimalReport(MinimalChange<D> change, Names<D> names) {
        this.change = change;
        this.scaled = change.scaled();
        this.names = names;
    }

    public MinimalChange<D> change() {
        return change;
    }

    /**
     * Why the ring cannot take the scaled weights, with the cost of omitting the option; empty if it can.
     *
     * @param reserveBuckets called with the size of the ring that is built to compute that cost
     */
    public Optional<String> misfit(LongConsumer reserveBuckets) {
        return switch (scaled.fit()) {
            case FITS -> Optional.empty();
            case RING_TOO_SMALL ->
                Optional.of("the ring is too small for --minimal: its weights add up to "
                        + change.before().bucketCount()
                        + ", so rounding would change a destination's share by "
                        + Amounts.percent(scaled.roundingError()) + " of that share, and the limit is "
                        + Amounts.percent(ScaledWeights.MAX_ROUNDING_ERROR) + withoutOption(reserveBuckets));
            case WEIGHT_TOO_LARGE ->
                Optional.of("--minimal would exceed the largest weight, " + Ring.MAX_WEIGHT + ", for "
                        + list(change.tooHeavy())
                        + withoutOption(reserveBuckets));
            case RING_TOO_LARGE ->
                Optional.of("the ring is too large for --minimal: it would exceed " + Ring.MAX_BUCKETS
                        + " buckets during the change. Make the change in smaller steps, or omit --minimal");
        };
    }

    /** Larger weights are no remedy, because multiplying all weights moves more keys than the option would save. */
    private String withoutOption(LongConsumer reserveBuckets) {
        return ". Omit --minimal; the change then moves " + Amounts.percent(change.unscaledCost(reserveBuckets))
                + " of all keys";
    }

    /**
     * Describes the scaling, for a preview.
     *
     * @param isPinned whether a destination is pinned after the change
     */
    public Scaling document(Predicate<D> isPinned, Function<D, String> plainNames) {
        List<Scaling.Weight> all = new ArrayList<>();
        change.weights()
                .forEach((one, weight) -> all.add(new Scaling.Weight(
                        DestinationName.of(
                                plainNames.apply(one), !names.isQueue().test(one)),
                        change.present().getOrDefault(one, 0),
                        scaled.wanted().getOrDefault(one, 0),
                        weight)));
        return new Scaling(all, scaled.roundingError(), warnings(isPinned));
    }

    private List<Warning> warnings(Predicate<D> isPinned) {
        String unpinned =
                list(change.weights().keySet().stream().filter(change::changes).filter(isPinned.negate()));
        return unpinned.isEmpty()
                ? List.of()
                : List.of(new Warning(
                        "unpinned",
                        "clients' binds would undo the new weights of " + unpinned + ". To keep them, add --pin to"
                                + " 'ring set' or 'ring drain', or use 'Set and pin' on the ring's page"));
    }

    private String list(Stream<D> destinations) {
        return RingWarnings.list(destinations.map(names.of()));
    }
}
