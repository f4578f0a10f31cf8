package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingKey;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Logs a warning when a ring change moves a paused key (one that an elastic queue holds back for an operator) away from
 * a queue of this node. The pause does not move with the key, so the key's new queue delivers its messages. It runs on
 * the catalog's loop.
 */
public final class PauseWarnings {
    /** The delay before a check, so that one check of the queues covers a burst of ring changes. */
    private static final long DELAY_MILLIS = 200;

    private record Ring(VirtualHost vhost, ExchangeRecord exchange, ConsistentHashRouter router) {}

    private final QueueContext context;
    private final Loop loop;

    /** The rings that have changed since the last check, each with its state before that. */
    private final Map<Ring, RingState<RingMember>> changed = new LinkedHashMap<>();

    PauseWarnings(QueueContext context) {
        this.context = context;
        this.loop = context.commands().loop();
    }

    /** Records a ring's state before a change, and schedules a check. */
    void changing(VirtualHost vhost, ExchangeRecord exchange) {
        if (exchange.router() instanceof ConsistentHashRouter router) {
            if (changed.isEmpty()) {
                loop.schedule(this::look, DELAY_MILLIS);
            }
            changed.putIfAbsent(new Ring(vhost, exchange, router), router.state());
        }
    }

    /**
     * Checks the paused keys that a queue's new leader has recovered from its log, since a ring may have moved them
     * while the queue had no leader to warn of it. Any loop may call it.
     */
    public void recovered(Loop from, QueueRecord queue) {
        from.send(loop, this::lookBack, queue);
    }

    /** Reports a deleted queue's paused keys at once, because its leader stops before the next check. */
    void deleted(QueueRecord queue) {
        long count = context.queues().pausedKeys(queue).orElse(0);
        if (count > 0) {
            context.queues().report(queue, new QueueEvent.PausesDeleted(count));
        }
    }

    private void look() {
        Map<VirtualHost, List<QueueRecord>> pausing = new LinkedHashMap<>();
        changed.forEach((ring, before) -> {
            RingChange<RingMember> change = new RingChange<>(before, ring.router.state());
            pausing.computeIfAbsent(ring.vhost, this::withPausedKeys)
                    .forEach(queue -> report(queue, ring, key -> key.mayLeave(change)));
        });
        changed.clear();
    }

    private List<QueueRecord> withPausedKeys(VirtualHost vhost) {
        return vhost.queues().stream()
                .filter(queue -> context.queues().pausedKeys(queue).orElse(0) > 0)
                .toList();
    }

    private void lookBack(QueueRecord queue) {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        if (vhost == null) {
            return;
        }
        RingKey anyKey = RingKey.anyOf(queue);
        for (ExchangeRecord exchange : vhost.exchanges()) {
            if (exchange.router() instanceof ConsistentHashRouter router) {
                RingState<RingMember> now = router.state();
                List<RingChange<RingMember>> changes = router.history().stream()
                        .map(RingHistory.Entry::change)
                        .filter(change -> !anyKey.routes(change.before()).isEmpty())
                        .toList();
                if (!changes.isEmpty()) {
                    report(queue, new Ring(vhost, exchange, router), key -> mayHaveLeft(key, changes, now));
                }
            }
        }
    }

    private static boolean mayHaveLeft(RingKey key, List<RingChange<RingMember>> changes, RingState<RingMember> now) {
        return (key.hash().isEmpty() || key.routes(now).isEmpty())
                && changes.stream().anyMatch(key::mayLeave);
    }

    private void report(QueueRecord queue, Ring ring, Predicate<RingKey> mayHaveLeft) {
        QueueLeader leader = context.queues().localQueue(queue.site().id());
        if (leader == null) {
            return;
        }
        Set<Destination> entrances = RingKey.entrancesOf(queue);
        long epoch = ring.router.state().epoch();
        leader.keys().paused(loop, reply -> {
            if (reply instanceof QueueReply.Answered<List<byte[]>> paused) {
                // Cache the answers. Keys whose ring hash is unknown all give the same RingKey, and so are checked
                // once.
                Map<RingKey, Boolean> answers = new LinkedHashMap<>();
                long count = paused.value().stream()
                        .map(key -> RingKey.of(ring.router, queue, entrances, key))
                        .filter(key -> answers.computeIfAbsent(key, mayHaveLeft::test))
                        .count();
                if (count > 0) {
                    context.queues().report(queue, new QueueEvent.PausesLeft(ring.exchange.name(), epoch, count));
                }
            }
        });
    }
}
