package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.Movement;
import io.jumpmq.ring.RingState;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets a queue's leader notice that a ring has moved keys to the queue, for the header {@code x-assignment}. It does nothing until
 * a leader has asked. It runs on the catalog's loop.
 */
public final class KeyGains {
    private final QueueContext context;

    /** For each queue whose leader has asked, the number of changes that have given it keys since. */
    private final Map<QueueRecord, Integer> counts = new ConcurrentHashMap<>();

    KeyGains(QueueContext context) {
        this.context = context;
    }

    /**
     * A value that changes when a ring moves keys to the queue, and again when a wait for their old queue ends. Until then, the old
     * queue's worker may still process those keys. Any thread may call it.
     */
    public long versionOf(QueueRecord queue) {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        if (vhost == null || queue.isDeleted()) {
            return 0;
        }
        long changes = counts.computeIfAbsent(queue, unused -> 0);
        return (changes << Integer.SIZE)
                + vhost.ringWaits().awaitedBy(queue.id()).size();
    }

    /** A ring is about to change. */
    void changing(VirtualHost vhost, ExchangeRecord exchange) {
        if (!counts.isEmpty() && exchange.router() instanceof ConsistentHashRouter ring) {
            RingState<RingMember> before = ring.state();
            context.commands().catalog().afterChanges(() -> count(vhost, Movement.between(before, ring.state())));
        }
    }

    private void count(VirtualHost vhost, Movement<RingMember> movement) {
        new RingTopology(vhost)
                .queuesOf(movement.gaining())
                .forEach(queue -> counts.computeIfPresent(queue, (unused, count) -> count + 1));
    }

    void deleted(QueueRecord queue) {
        counts.remove(queue);
    }
}
