package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.stats.StuckFigures;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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

    /** The queues of these virtual hosts that have stuck keys, in the order of {@link #among}. */
    public static Stream<StuckQueue> in(Node node, Collection<VirtualHost> vhosts) {
        Set<String> names = vhosts.stream().map(VirtualHost::name).collect(Collectors.toSet());
        Stream<QueueRecord> candidates = node.broker().queues().totals().mayHaveStuckKeys().stream()
                .filter(queue -> names.contains(queue.vhost()));
        return among(node, candidates, StuckQueue::hasStuckKeys);
    }

    /**
     * Those of the given queues that pass a test, starting with the one whose key has been stuck longest. Ties are ordered by
     * queue id.
     */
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
