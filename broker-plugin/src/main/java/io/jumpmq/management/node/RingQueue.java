package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.plugin.Destination;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue that this node leads, and that has a {@link Membership} in a ring. Any thread may read these values; they may
 * be slightly out of date.
 *
 * @param unusedMillis see {@link #unusedMillisOf}
 * @param isPastGrace whether it has been unused, with or without messages, for longer than a restart of its consumer takes
 * @param hasUnusedBacklogSinceStart see {@link QueueLeader#hasUnusedBacklogSinceStart}; false while its messages wait as expected
 * @param oldestExchange see {@link QueueLeader#oldestExchange}
 */
public record RingQueue(
        ExchangeRecord ring,
        QueueRecord queue,
        Membership membership,
        QueueFigures figures,
        long unusedMillis,
        boolean isPastGrace,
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

    /** A ring's queues that this node leads and that have a consumer, so that they could take over the keys of another queue. */
    public static Stream<QueueRecord> served(Node node, ExchangeRecord ring) {
        Set<? extends Destination> bound = ((ConsistentHashRouter) ring.router()).destinations();
        Set<? extends Destination> consumed = node.broker().queues().totals().withConsumers();
        Stream<? extends Destination> both = bound.size() < consumed.size()
                ? bound.stream().filter(consumed::contains)
                : consumed.stream().filter(bound::contains);
        return both.map(QueueRecord.class::cast);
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
                !leader.waitsAsExpected() && leader.unusedSinceMillis() <= nowMillis - GRACE_MILLIS,
                hasUnusedBacklog,
                leader.oldestExchange());
    }

    /**
     * For how long a queue's backlog has had no consumer, no {@code basic.get} and no operator's pause. That is 0 while its messages
     * {@linkplain QueueLeader#waitsAsExpected wait as expected}, because it then needs no consumer yet.
     */
    public static long unusedMillisOf(QueueLeader leader, long nowMillis) {
        long sinceMillis = Math.max(leader.unusedSinceMillis(), leader.figures().backlogSinceMillis());
        return leader.waitsAsExpected() ? 0 : Math.max(0, nowMillis - sinceMillis);
    }

    /** Whether it has messages, and has had no consumer for longer than a restart takes. */
    public boolean isUnserved() {
        return figures.ready() > 0 && isPastGrace;
    }

    /** Whether it is {@linkplain #isUnserved unserved}, or may have been so before its leader started. */
    public boolean mayBeUnserved() {
        return isUnserved() || (figures.ready() > 0 && hasUnusedBacklogSinceStart);
    }
}
