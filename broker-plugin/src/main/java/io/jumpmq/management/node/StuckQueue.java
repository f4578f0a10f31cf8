package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.stats.StuckFigures;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A queue that this node leads, with the statistics of its stuck keys. Any thread may read them; the values may be
 * slightly out of date.
 *
 * @param isHarmless see {@link StuckFigures#areHarmless}
 */
public record StuckQueue(QueueRecord queue, StuckFigures figures, long oldestMillis, boolean isHarmless) {
    /** The queue's stuck keys; empty if this node does not lead the queue. */
    public static Optional<StuckQueue> of(Node node, QueueRecord queue) {
        return Optional.ofNullable(
                        node.broker().queues().localQueue(queue.site().id()))
                .map(leader -> {
                    StuckFigures figures = leader.keys().figures();
                    long nowMillis = node.clock().nowMillis();
                    return new StuckQueue(
                            queue,
                            figures,
                            figures.oldestAgeMillis(nowMillis),
                            figures.areHarmless(leader.expectedWaitMillis(), nowMillis));
                });
    }

    /**
     * The queues that pass a test, starting with the one whose key has been stuck longest. Ties are ordered by queue
     * id.
     */
    public static Stream<StuckQueue> all(Node node, Collection<VirtualHost> vhosts, Predicate<StuckQueue> test) {
        return among(node, vhosts.stream().flatMap(VirtualHost::ordinaryQueues), test);
    }

    /** As {@link #all}, for the given queues. */
    public static Stream<StuckQueue> among(Node node, Stream<QueueRecord> queues, Predicate<StuckQueue> test) {
        return queues.flatMap(queue -> of(node, queue).stream())
                .filter(test)
                .sorted(Comparator.comparingLong((StuckQueue one) -> one.figures.oldestSinceMillis())
                        .thenComparingLong(one -> one.queue.id()));
    }

    public boolean hasStuckKeys() {
        return figures.stuckKeys() > 0;
    }
}
