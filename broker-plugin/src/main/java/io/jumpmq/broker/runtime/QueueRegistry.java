package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.CatalogActor;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSite;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.ConsumerExit;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.QueueFigures;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.queue.WriteBehind;
import io.jumpmq.metrics.NodeCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops queues as the catalog changes, finds those that run on this node, and holds the settings that they share.
 * Any thread, unless stated.
 */
public final class QueueRegistry {
    private final QueueContext context;
    private final QueuePlacement placement;
    private final List<WriteBehind> writeBehinds;

    /** The queues that run here, by their ids. */
    private final Map<Long, LocalQueue> local = new ConcurrentHashMap<>();

    private volatile long newestQueue;
    private volatile boolean isExpirySuspended;
    private volatile int defaultDeliveryLimit = Integer.MAX_VALUE;
    private volatile ConsumerExit consumerExit = ConsumerExit.LEFT;

    /** A registry without queues. */
    public QueueRegistry(
            Incarnation incarnation,
            List<Loop> loops,
            CatalogActor commands,
            MessageStore store,
            MemoryBudget memory,
            Backpressure backpressure,
            BrokerCounters counters,
            QueuePlacement placement) {
        this.placement = placement;
        this.writeBehinds = loops.stream().map(WriteBehind::new).toList();
        this.context = new QueueContext(incarnation, loops, commands, store, memory, backpressure, counters, this);
    }

    // Catalog changes, on the catalog's loop.

    /** Returns the port of a queue's messages at one of its sites, and starts the queue if that site is here. */
    public QueuePort open(QueueRecord queue, QueueSite site) {
        QueuePort port = placement.place(queue, site, () -> runHere(queue, site));
        newestQueue = Math.max(newestQueue, site.id()); // Last, so that a thread that sees the id finds the queue.
        return port;
    }

    /** Queues are assigned to the loops round robin. */
    private QueuePort runHere(QueueRecord queue, QueueSite site) {
        context.counters().events().count(NodeCounters.Event.QUEUE_CREATED);
        List<Loop> loops = context.loops();
        LocalQueue started = new LocalQueue(context, queue, site.id(), loops.get((int) (site.id() % loops.size())));
        local.put(site.id(), started);
        return started;
    }

    /** A queue has another home, or its move has advanced. */
    public QueuePort placed(QueueRecord queue) {
        MovedQueue moved =
                queue.port() instanceof MovedQueue known ? known : new MovedQueue(context, queue, queue.port());
        moved.follow();
        return moved;
    }

    public void deleted(QueueRecord queue) {
        if (queue.port() instanceof MovedQueue moved) {
            moved.deleted(context.commands().loop());
        } else {
            close(queue.site().id(), queue.port());
        }
    }

    /** Discards what a queue has at one of its sites. */
    void close(long site, QueuePort port) {
        if (local.remove(site) != null) {
            context.counters().events().count(NodeCounters.Event.QUEUE_DELETED);
        }
        port.deleted(context.commands().loop());
    }

    // Lookups.

    /** A queue that runs here, by its id; null: none does. */
    public @Nullable QueuePort localQueue(long id) {
        return local.get(id);
    }

    /** Whether a queue runs on this node. */
    public boolean runs(QueueRecord queue) {
        return local.containsKey(queue.site().id());
    }

    /** The highest queue id that this node's catalog has seen. */
    public long newestQueue() {
        return newestQueue;
    }

    /** How much of a moving queue is still on its former node; null: it is not moving. */
    public @Nullable QueueFigures rest(QueueRecord queue) {
        return queue.port() instanceof MovedQueue moved ? moved.rest() : null;
    }

    /** Whether queues may run on other nodes. */
    public boolean isClustered() {
        return placement != QueuePlacement.HERE;
    }

    /** Where queues run, and the way to those of other nodes. */
    public QueuePlacement placement() {
        return placement;
    }

    // All local queues at once.

    /** Pages out what the queues can, under memory pressure. */
    public void pageOut() {
        local.values().forEach(LocalQueue::pageOut);
    }

    /** Asks each queue, by its id, up to where it has delivered: {@link MessageQueue#noteSeen}. */
    public Map<Long, CompletableFuture<Long>> noteSeen() {
        Map<Long, CompletableFuture<Long>> seen = new HashMap<>();
        local.forEach((id, queue) -> seen.put(id, queue.noteSeen()));
        return seen;
    }

    /** Keeps unused queues from expiring until {@link #resumeExpiry}, while no client can connect. */
    public void suspendExpiry() {
        isExpirySuspended = true;
    }

    /** Each queue's {@code x-expires} counts from now. */
    public void resumeExpiry() {
        isExpirySuspended = false;
        local.values().forEach(LocalQueue::renewLease);
    }

    boolean isExpirySuspended() {
        return isExpirySuspended;
    }

    /** Sets whether this node is closing its client connections, for a shutdown, a drain or a pause. */
    public void interruptClients(boolean interrupts) {
        consumerExit = interrupts ? ConsumerExit.INTERRUPTED : ConsumerExit.LEFT;
    }

    /** Why the consumers of a channel that closes now leave their queues. */
    public ConsumerExit consumerExit() {
        return consumerExit;
    }

    /** Sets the delivery limit of quorum queues that have none from an argument or a policy; negative: none. */
    public void setDefaultDeliveryLimit(int limit) {
        defaultDeliveryLimit = limit < 0 ? Integer.MAX_VALUE : limit;
    }

    int defaultDeliveryLimit() {
        return defaultDeliveryLimit;
    }

    /** Writes every persistent message at once, without waiting for a quick acknowledgement. Before clients connect. */
    public void disableWriteBehind() {
        writeBehinds.forEach(WriteBehind::disable);
    }

    WriteBehind writeBehind(Loop loop) {
        return writeBehinds.get(loop.index());
    }
}
