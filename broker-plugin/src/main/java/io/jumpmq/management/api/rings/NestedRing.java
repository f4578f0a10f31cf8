package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A ring that is bound to another ring with the same algorithm and seed. If both hash the same key, the inner one
 * receives only keys that the outer one has put into certain buckets, and puts most of them into the same ones again.
 */
public record NestedRing(ExchangeRecord outer, ExchangeRecord inner) {

    // Two rings may find the same key in different parts of a message. That is certain enough once the outer ring sends
    // nearly all of the inner ring's sampled keys to the inner ring, although its share is much lower.
    private static final int MIN_SAMPLED_KEYS = 200;
    private static final double NEARLY_ALL = 0.95;
    private static final double MAX_SHARE = 0.8;

    /** Empty unless the source and the destination of a binding are rings with the same algorithm and seed. */
    public static Optional<NestedRing> of(ExchangeRecord source, @Nullable Destination destination) {
        return destination instanceof ExchangeRecord inner
                        && !inner.equals(source)
                        && source.router() instanceof ConsistentHashRouter first
                        && inner.router() instanceof ConsistentHashRouter second
                        && first.state().algorithm() == second.state().algorithm()
                        && source.seed() == inner.seed()
                ? Optional.of(new NestedRing(source, inner))
                : Optional.empty();
    }

    /** The nested rings that a change adds to a ring. */
    static Stream<NestedRing> joining(ExchangeRecord ring, RingChange<RingMember> change) {
        return change.weights().entrySet().stream()
                .filter(entry -> entry.getValue().before() == 0)
                .flatMap(entry -> of(ring, entry.getKey().destination()).stream());
    }

    /** The nested rings behind a ring that spread their keys unevenly, as far as this node can tell. */
    public static Stream<NestedRing> starvedBy(ExchangeRecord ring) {
        RingState<RingMember> state = router(ring).state();
        Map<RingMember, Integer> weights = state.weights();
        return weights.size() < 2
                ? Stream.empty()
                : weights.entrySet().stream()
                        .flatMap(entry -> of(ring, entry.getKey().destination())
                                .filter(nested ->
                                        router(nested.inner).state().weights().size() > 1)
                                .filter(nested -> nested.hashesSamePart()
                                        || nested.hasSeenSameKeys(state, entry.getKey(), entry.getValue()))
                                .stream());
    }

    private static ConsistentHashRouter router(ExchangeRecord ring) {
        return (ConsistentHashRouter) ring.router();
    }

    private boolean hashesSamePart() {
        return router(outer).source().equals(router(inner).source());
    }

    private boolean hasSeenSameKeys(RingState<RingMember> state, RingMember member, int weight) {
        long[] hashes = router(inner).keys().hashes();
        return hashes.length >= MIN_SAMPLED_KEYS
                && RingDocuments.share(weight, state) <= MAX_SHARE
                && Arrays.stream(hashes)
                                .filter(hash -> member.equals(state.destinationOf(hash)))
                                .count()
                        >= NEARLY_ALL * hashes.length;
    }

    /** The cause and the advice, for the log and for an import's report. */
    public String message() {
        return "the rings '" + outer.name() + "' and '" + inner.name() + "' have the same hash-seed. "
                + (hashesSamePart()
                        ? "Both hash the " + router(outer).hashedOn() + ", so"
                        : "If the " + router(outer).hashedOn() + " and the "
                                + router(inner).hashedOn() + " have the same value,")
                + " some destinations of '" + inner.name()
                + "' get few keys or none. Declare it anew with another hash-seed, such as " + otherSeed();
    }

    private long otherSeed() {
        return (outer.seed() + 1) % (Ring.MAX_SEED + 1);
    }

    Warning warning() {
        return new Warning(ProblemKind.NESTED_RINGS.text(), message());
    }

    public Map<String, @Nullable Object> problem() {
        return new Problem("exchange", inner.vhost(), inner.name())
                .is(
                        ProblemKind.NESTED_RINGS,
                        null,
                        "It hashes the same key with the same seed as the ring '" + outer.name()
                                + "', which feeds it. Some of its destinations therefore get few keys or none.")
                .with("exchange", outer.name())
                .next(
                        "Replace it by an exchange with the argument hash-seed=" + otherSeed()
                                + ". That moves its keys, so first let its queues drain.",
                        new NextCommand("ring show", inner.vhost(), inner.name()).with("--observed"));
    }
}
