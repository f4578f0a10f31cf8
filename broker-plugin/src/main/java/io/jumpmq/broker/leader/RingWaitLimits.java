package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.leader.AwaitedQueues.Awaited;
import io.jumpmq.broker.queue.ClientActivity;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.RingWaitTimeouts;
import io.jumpmq.metrics.QueueEvent;
import java.util.List;
import java.util.Objects;

/**
 * Runs on a queue that waits, and ends a wait that has reached the queue's TTL or length limit, unless the application has asked
 * for order. The gate exempts the waiting messages from both. But a longer wait would leave a backlog that the consumers
 * cannot work off within the TTL, or that the user has not allowed.
 */
final class RingWaitLimits {
    /**
     * A wait that has delayed no client may outlast the TTL by this much. If the old queue has the same TTL, its last older message expires
     * just before the first waiting one, and the wait needs a moment to end in order.
     */
    private static final long SLACK_MILLIS = 1_000;

    private final LeaderContext leader;
    private final QueueContext context;
    private final Gate gate;
    private final ClientActivity clients;
    private final AwaitedQueues awaited;
    private final RingWaitTimeouts commands;
    private volatile boolean isFull;

    RingWaitLimits(LeaderContext leader, MessageQueue core, AwaitedQueues awaited) {
        this.leader = leader;
        this.context = leader.node();
        this.gate = core.gate();
        this.clients = core.clients();
        this.awaited = awaited;
        this.commands = new RingWaitTimeouts(context, leader.loop());
    }

    /** Whether messages that keep waiting exceeded the length limit at the last check. Any thread may call it. */
    boolean isFull() {
        return isFull;
    }

    /** Call it regularly while the gate is closed, and once afterwards. */
    void check(VirtualHost vhost) {
        boolean isOverLimit = gate.isFull();
        boolean staysFull = false;
        long now = leader.loop().nowMillis();
        boolean hasDelayedNoClient = gate.ttlExtension().hasDelayedNoClient(clients.lastServedMillis(now));
        long dueMillis = now - (hasDelayedNoClient ? SLACK_MILLIS : 0);
        for (Awaited wait : awaited.all().filter(one -> one.keys().hasHeld()).toList()) {
            if (!mayEndEarly(vhost, wait.ringWait())) {
                staysFull = isOverLimit;
            } else if (isOverLimit || wait.keys().earliestExpiryMillis() <= dueMillis) {
                end(vhost, wait.ringWait());
            }
        }
        if (staysFull && !isFull) {
            context.queues().report(leader.queue(), new QueueEvent.GateFull());
        }
        isFull = staysFull;
    }

    /** An old queue that was deleted is presumed to have been like this one. */
    private boolean mayEndEarly(VirtualHost vhost, RingWait ringWait) {
        QueueRecord old = Objects.requireNonNullElse(vhost.ringWaits().queue(ringWait.queueId()), leader.queue());
        return context.commands().catalog().cluster().has(CatalogFeature.DEFAULT_ORDER)
                && !RingWaitTimeouts.orderingOf(vhost, ringWait).isRequestedFor(old);
    }

    /** A queue's waits end in their order, so the earlier ones end too. */
    private void end(VirtualHost vhost, RingWait last) {
        List<RingWait> ending = vhost.ringWaits().awaitedOf(last.queueId()).stream()
                .filter(ringWait -> ringWait.epoch() <= last.epoch())
                .toList();
        if (!ending.isEmpty()) {
            commands.propose(new Command.RecordLostOrder(vhost.name(), ending, LostOrder.Cause.LIMIT), changes -> {});
            commands.propose(
                    new Command.EndWaits(vhost.name(), last.queueId(), last.epoch()),
                    changes -> context.queues()
                            .report(leader.queue(), new QueueEvent.WaitReachedLimit(last.exchange(), last.queue())));
        }
    }
}
