package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A queue that this node leads, and that is on a ring or was retired from it. Any thread may read these values; they
 * may be slightly out of date.
 *
 * @param unusedMillis for how long it has had no consumer, no {@code basic.get} and no operator's pause
 */
public record RingQueue(
        ExchangeRecord ring, QueueRecord queue, boolean isRetired, QueueFigures figures, long unusedMillis) {
    /** A queue may be without a consumer for this long, so that a restart of its consumer causes no warning. */
    private static final long GRACE_MILLIS = 10_000;

    /** The queues of all rings in these virtual hosts. A queue that is on several rings is listed for each. */
    public static List<RingQueue> all(Node node, Collection<VirtualHost> vhosts) {
        List<RingQueue> all = new ArrayList<>();
        for (VirtualHost vhost : vhosts) {
            for (ExchangeRecord ring : vhost.exchanges()) {
                if (ring.router() instanceof ConsistentHashRouter router) {
                    router.state().weights().keySet().forEach(member -> {
                        if (member.destination() instanceof QueueRecord queue) {
                            addIfLed(all, node, ring, queue, false);
                        }
                    });
                    vhost.retirements()
                            .finishedOf(ring.name())
                            .forEach(retired -> addIfLed(all, node, ring, vhost.queue(retired.queue()), true));
                }
            }
        }
        return all;
    }

    /** The queues among {@link #all} that are {@linkplain #isUnserved unserved}. */
    public static Set<QueueRecord> unserved(Node node, Collection<VirtualHost> vhosts) {
        return all(node, vhosts).stream()
                .filter(RingQueue::isUnserved)
                .map(RingQueue::queue)
                .collect(Collectors.toSet());
    }

    private static void addIfLed(
            List<RingQueue> all, Node node, ExchangeRecord ring, @Nullable QueueRecord queue, boolean isRetired) {
        QueueLeader leader = queue == null
                ? null
                : node.broker().queues().localQueue(queue.site().id());
        if (queue != null && leader != null) {
            long unusedMillis = Math.max(0, node.clock().nowMillis() - leader.unusedSinceMillis());
            all.add(new RingQueue(ring, queue, isRetired, leader.figures(), unusedMillis));
        }
    }

    /** Whether it is on the ring and has a consumer, so that it could take over the keys of another queue. */
    public boolean servesRing() {
        return !isRetired && figures.consumers() > 0;
    }

    /** Whether it has messages, and has had no consumer for longer than a restart takes. */
    public boolean isUnserved() {
        return figures.ready() > 0 && unusedMillis >= GRACE_MILLIS;
    }
}
