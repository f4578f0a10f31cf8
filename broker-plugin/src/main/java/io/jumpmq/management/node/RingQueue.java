package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A queue that this node leads, and that has a {@link Membership} in a ring. Any thread may read these values; they may
 * be slightly out of date.
 *
 * @param unusedMillis for how long it has had no consumer, no {@code basic.get} and no operator's pause; see {@link #unusedMillisOf}
 * @param hasUnusedBacklogSinceStart see {@link QueueLeader#hasUnusedBacklogSinceStart}; false while its messages wait as expected
 * @param oldestExchange see {@link QueueLeader#oldestExchange}
 */
public record RingQueue(
        ExchangeRecord ring,
        QueueRecord queue,
        Membership membership,
        QueueFigures figures,
        long unusedMillis,
        boolean hasUnusedBacklogSinceStart,
        @Nullable String oldestExchange) {
    /** The {@linkplain RingTopology.Role roles} in which a queue needs a consumer. Nodes exchange these names. */
    public enum Membership {
        BOUND,
        RETIRED,
        /** An ordered ring waits for the queue's older messages, or the queue has left its ring, has no consumer, and its oldest message came through that ring. */
        UNBOUND
    }

    /** A queue may be without a consumer for this long, so that a restart of its consumer causes no warning. */
    private static final long GRACE_MILLIS = 10_000;

    /** The queues of all rings in these virtual hosts. A queue that is on several rings is listed for each. */
    public static List<RingQueue> all(Node node, Collection<VirtualHost> vhosts) {
        List<RingQueue> all = new ArrayList<>();
        for (VirtualHost vhost : vhosts) {
            RingTopology topology = new RingTopology(vhost);
            Map<QueueRecord, ExchangeRecord> formerRings = topology.formerRings();
            for (ExchangeRecord ring : topology.rings()) {
                topology.directQueues(ring).forEach((queue, role) -> {
                    formerRings.remove(queue);
                    membership(role)
                            .flatMap(membership -> ifLed(node, ring, queue, membership))
                            .ifPresent(all::add);
                });
            }
            Map<ExchangeRecord, Set<String>> entrances = new HashMap<>();
            formerRings.forEach((queue, ring) -> ifLed(node, ring, queue, Membership.UNBOUND)
                    .filter(RingQueue::mayBeUnserved)
                    .filter(left ->
                            entrances.computeIfAbsent(ring, topology::entrances).contains(left.oldestExchange))
                    .ifPresent(all::add));
        }
        return all;
    }

    /** A retiring queue needs no consumer, and the ring cannot hand the keys of a queue behind an exchange to another. */
    private static Optional<Membership> membership(RingTopology.Role role) {
        return switch (role) {
            case BOUND -> Optional.of(Membership.BOUND);
            case RETIRED -> Optional.of(Membership.RETIRED);
            case UNBOUND -> Optional.of(Membership.UNBOUND);
            case RETIRING, BEHIND_FANOUT, BEHIND_EXCHANGE -> Optional.empty();
        };
    }

    /** The queues among {@link #all} that pass a test. */
    public static Set<QueueRecord> matching(Node node, Collection<VirtualHost> vhosts, Predicate<RingQueue> test) {
        return all(node, vhosts).stream().filter(test).map(RingQueue::queue).collect(Collectors.toSet());
    }

    private static Optional<RingQueue> ifLed(Node node, ExchangeRecord ring, QueueRecord queue, Membership membership) {
        return Optional.ofNullable(
                        node.broker().queues().localQueue(queue.site().id()))
                .map(leader -> of(ring, queue, membership, leader, node.clock().nowMillis()));
    }

    /** Reads a queue's values from its leader. */
    public static RingQueue of(
            ExchangeRecord ring, QueueRecord queue, Membership membership, QueueLeader leader, long nowMillis) {
        boolean hasUnusedBacklog = leader.hasUnusedBacklogSinceStart() && !leader.waitsAsExpected();
        return new RingQueue(
                ring,
                queue,
                membership,
                leader.figures(),
                unusedMillisOf(leader, nowMillis),
                hasUnusedBacklog,
                leader.oldestExchange());
    }

    /**
     * For how long the status counts a queue as unused. That is 0 while its messages {@linkplain QueueLeader#waitsAsExpected wait as
     * expected}, because it then needs no consumer yet.
     */
    public static long unusedMillisOf(QueueLeader leader, long nowMillis) {
        return leader.waitsAsExpected() ? 0 : Math.max(0, nowMillis - leader.unusedSinceMillis());
    }

    /** Whether it is on the ring and has a consumer, so that it could take over the keys of another queue. */
    public boolean servesRing() {
        return membership == Membership.BOUND && figures.consumers() > 0;
    }

    /** Whether it has messages, and has had no consumer for longer than a restart takes. */
    public boolean isUnserved() {
        return figures.ready() > 0 && unusedMillis >= GRACE_MILLIS;
    }

    /** Whether it is {@linkplain #isUnserved unserved}, or may have been so before its leader started. */
    public boolean mayBeUnserved() {
        return isUnserved() || (figures.ready() > 0 && hasUnusedBacklogSinceStart);
    }
}
