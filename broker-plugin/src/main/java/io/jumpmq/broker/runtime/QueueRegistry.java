package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.fence.NodeRoutes;
import io.jumpmq.broker.fence.RouteSource;
import io.jumpmq.broker.flow.LoopMemory;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.WriteBehind;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.metrics.QueueEvent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops queues as the catalog changes, finds those that run on this node, and holds the settings that they
 * share. Any thread may call its methods, unless stated otherwise.
 */
public final class QueueRegistry {
    /** A smaller difference between two readings of the clocks is no step. */
    private static final long MIN_CLOCK_STEP_MILLIS = 1_000;

    private final QueueContext context;
    private final QueuePlacement placement;
    private final RunningQueue.Factory leaders;
    private final List<WriteBehind> writeBehinds;
    private final List<LoopMemory> loopMemories;
    private final BarrierRounds rounds;
    private final DrainProbes probes;
    private final PauseWarnings pauses;
    private final AbandonedQueues abandoned;
    private final SpreadRings spread;
    private final KeyGains keyGains;
    private final NodeRoutes routes;

    /** The queues that run here, by the ids under which the store keeps them. */
    private final Map<Long, RunningQueue> local = new ConcurrentHashMap<>();

    private final QueueActivity activity = new QueueActivity();
    private final QueueActivity.Reader unreviewed = activity.newReader();
    private final QueueTotals totals = new QueueTotals(this, activity);

    /** The queues that the next {@link #reviewConsumers} must visit even if they stay idle until then. */
    private List<Long> underReview = List.of();

    /**
     * The queues whose next review is {@link NextReview#LATER}. They are visited together, so that a node with many of
     * them is idle in between, and can return its memory.
     */
    private final Set<Long> resting = new HashSet<>();

    private long restingUntilMillis = Long.MIN_VALUE;

    private volatile long clockOffsetMillis;

    private final AtomicLong unreportedStepMillis = new AtomicLong();
    private volatile long newestQueue;
    private volatile boolean isExpirySuspended;
    private volatile boolean isForwarding = true;
    private volatile int defaultDeliveryLimit = Integer.MAX_VALUE;
    private volatile Capacities capacities = Capacities.DEFAULT;
    private volatile ConsumerExit consumerExit = ConsumerExit.LEFT;
    private volatile BiConsumer<QueueRecord, QueueEvent> events = (queue, event) -> {};

    /** A registry without queues. */
    public QueueRegistry(
            Incarnation incarnation,
            List<Loop> loops,
            CatalogActor commands,
            MessageStore store,
            MemoryBudget memory,
            Backpressure backpressure,
            BrokerCounters counters,
            QueuePlacement placement,
            RunningQueue.Factory leaders) {
        this.leaders = leaders;
        this.placement = placement;
        this.writeBehinds = loops.stream()
                .map(loop -> new WriteBehind(loop, memory.limitBytes() / loops.size()))
                .toList();
        this.loopMemories = loops.stream().map(loop -> new LoopMemory(memory)).toList();
        this.context = new QueueContext(incarnation, loops, commands, store, memory, backpressure, counters, this);
        this.rounds = new BarrierRounds(context, queue -> tell(queue, RunningQueue::epochRaised));
        // A stopped node keeps an empty broker for logins (Broker.dormant). It has no event loops and no queues, so the
        // catalog's loop is used instead.
        this.probes = new DrainProbes(context, loops.isEmpty() ? commands.loop() : loops.get(0));
        this.abandoned = new AbandonedQueues(context, loops.isEmpty() ? commands.loop() : loops.get(0));
        this.spread = new SpreadRings(context);
        this.keyGains = new KeyGains(context);
        this.pauses = new PauseWarnings(context);
        this.routes = new NodeRoutes(commands);
        placement.attach(context);
    }

    // Catalog changes, on the catalog's loop.

    /** Places a new queue, and returns the {@link QueuePort} through which this node reaches it. */
    public QueuePort declared(QueueRecord queue) {
        QueuePort port = placement.place(queue, this);
        // Set this last, so that a thread that reads the new id also finds the queue.
        newestQueue = Math.max(newestQueue, queue.site().id());
        return port;
    }

    /** Called when a queue's leader or replicas have changed. */
    public void changed(QueueRecord queue) {
        placement.changed(queue, this);
        newestQueue = Math.max(newestQueue, queue.site().id());
    }

    /** A ring wait that held a queue back has ended, or the queue's retirement has changed. */
    public void ringWaitsChanged(QueueRecord queue) {
        tell(queue, RunningQueue::ringWaitsChanged);
    }

    private void tell(QueueRecord queue, BiConsumer<RunningQueue, Loop> notice) {
        RunningQueue leader = local.get(queue.site().id());
        if (leader != null) {
            notice.accept(leader, context.commands().loop());
        }
    }

    /** See {@link RunningQueue#settledEpoch}. It is 0 for a queue that does not run on this node. */
    public long settledEpoch(QueueRecord queue) {
        RunningQueue leader = local.get(queue.site().id());
        return leader == null ? 0 : leader.settledEpoch();
    }

    /** Schedules a notice to a local queue that has gained or lost keys of an ordered ring; see {@link BarrierRounds}. */
    public void epochRaised(QueueRecord queue) {
        if (runs(queue)) {
            rounds.add(queue);
        }
    }

    /** A ring is about to change. */
    public void ringChanging(VirtualHost vhost, ExchangeRecord ring) {
        pauses.changing(vhost, ring);
        keyGains.changing(vhost, ring);
    }

    public AbandonedQueues abandoned() {
        return abandoned;
    }

    public SpreadRings spread() {
        return spread;
    }

    public KeyGains keyGains() {
        return keyGains;
    }

    public PauseWarnings pauses() {
        return pauses;
    }

    public DrainProbes probes() {
        return probes;
    }

    /** A queue was deleted. */
    public void deleted(QueueRecord queue) {
        pauses.deleted(queue);
        keyGains.deleted(queue);
        placement.deleted(queue, this);
        context.backpressure().deleted(queue.port());
    }

    /** Starts an unreplicated queue on this node. It writes directly to its log in the message store. */
    public QueueLeader run(QueueRecord queue) {
        long storeId = queue.site().id();
        Loop loop = loopOf(queue);
        RunningQueue leader = leaders.create(
                context, queue, storeId, loop, listener -> context.store().open(storeId, loop, listener));
        leader.startAlone(context.store().recovered(storeId, queue.settings()));
        return register(storeId, leader);
    }

    /**
     * Unregisters a deleted queue and tells its {@link QueuePort}. If the queue runs on this node, it drops its
     * messages.
     */
    void discard(QueueRecord queue) {
        remove(queue.site().id());
        queue.port().deleted(context.commands().loop());
    }

    // Leaders.

    /** The loop of a queue's replica on this node, whether it leads or follows. */
    public Loop loopOf(QueueRecord queue) {
        return context.loops().get((int) (queue.id() % context.loops().size()));
    }

    /**
     * Creates and registers a queue's leader. The caller must start the leader, and forward the callbacks of {@code
     * log} to it.
     */
    public QueueLeader lead(QueueRecord queue, long storeId, MessageLog log) {
        return register(storeId, leaders.create(context, queue, storeId, loopOf(queue), listener -> log));
    }

    private QueueLeader register(long storeId, RunningQueue leader) {
        context.counters().events().count(NodeCounters.Event.QUEUE_CREATED);
        local.put(storeId, leader);
        activity.add(storeId);
        if (leader.record().hasSingleActiveConsumer()) {
            leader.placeChanged();
        }
        return leader;
    }

    /** Unregisters a leader. */
    public void remove(long storeId) {
        if (local.remove(storeId) != null) {
            activity.add(storeId);
            context.counters().events().count(NodeCounters.Event.QUEUE_DELETED);
        }
    }

    // Lookups.

    /** Returns a local queue by the id under which the store keeps it, or null. */
    public @Nullable QueueLeader localQueue(long id) {
        return local.get(id);
    }

    /** The catalog's record of the local queue whose messages the store keeps under this id; null if there is none. */
    public @Nullable QueueRecord localRecord(long storeId) {
        RunningQueue leader = local.get(storeId);
        return leader == null ? null : leader.record();
    }

    /** The ids under which the store keeps the queues that run here. */
    public Set<Long> localIds() {
        return Collections.unmodifiableSet(local.keySet());
    }

    public QueueActivity activity() {
        return activity;
    }

    /** The totals of the local queues, brought up to date. */
    public QueueTotals totals() {
        totals.update();
        return totals;
    }

    /** Null unless the queue runs on this node. */
    @Nullable RunningQueue running(QueueRecord queue) {
        return local.get(queue.site().id());
    }

    /** Whether a queue runs on this node. */
    public boolean runs(QueueRecord queue) {
        return local.containsKey(queue.site().id());
    }

    /** How many paused keys an elastic queue has. Empty unless it runs on this node and has recovered its pauses. */
    public OptionalLong pausedKeys(QueueRecord queue) {
        RunningQueue leader = queue.isElastic() ? local.get(queue.site().id()) : null;
        return leader == null ? OptionalLong.empty() : leader.pausedKeys();
    }

    /** How many messages a delayed exchange holds; null unless its holding queue runs on this node. */
    public @Nullable Integer delayedMessages(ExchangeRecord exchange) {
        QueueRecord holding = exchange.holdingQueue();
        return holding == null || !runs(holding)
                ? null
                : holding.port().figures().ready();
    }

    /** The highest id under which any node stores a queue, as far as this node's catalog has seen. */
    public long newestQueue() {
        return newestQueue;
    }

    /** The catalog by which this node routes messages. */
    public RouteSource routes() {
        return routes;
    }

    /** Whether queues may run on other nodes. */
    public boolean isClustered() {
        return placement != QueuePlacement.HERE;
    }

    /** Decides where queues run, and reaches those on other nodes. */
    public QueuePlacement placement() {
        return placement;
    }

    // Operations on all local queues.

    /**
     * Has the queues look for consumers that hang, limit their throughput or fail many messages. Call it every few
     * seconds, from one thread at a time.
     *
     * @return the queues that were reviewed, which include all that have stuck keys
     */
    public List<QueueRecord> reviewConsumers() {
        Set<Long> due = unreviewed.read(local::keySet);
        due.addAll(underReview);
        long nowMillis = context.commands().loop().clockMillis();
        if (nowMillis >= restingUntilMillis) {
            restingUntilMillis = nowMillis + NextReview.LATER_MILLIS;
            due.addAll(resting);
            resting.clear();
        }
        underReview = new ArrayList<>(due); // If this review fails, the next one repeats it.
        List<Long> dueSoon = new ArrayList<>();
        List<QueueRecord> reviewed = new ArrayList<>();
        RingLookup rings = new RingLookup(context.commands().catalog()::vhost);
        for (long id : due) {
            RunningQueue leader = local.get(id);
            if (leader != null) {
                reviewed.add(leader.record());
                NextReview next = leader.reviewConsumers(rings);
                if (next == NextReview.SOON) {
                    dueSoon.add(id);
                } else if (next == NextReview.LATER) {
                    resting.add(id);
                }
            }
        }
        underReview = dueSoon;
        return reviewed;
    }

    /** How far the system clock is ahead of the steady clock, as of the last {@link #followClock}. */
    public long clockOffsetMillis() {
        return clockOffsetMillis;
    }

    /**
     * Checks whether the system clock has been set, and makes all queues follow it. Call it regularly, from any thread.
     *
     * @return by how much the clock has been set since the last call; 0 if it has not
     */
    public long followClock() {
        Loop reader = context.commands().loop();
        checkOffset(reader, reader.wallMillis() - reader.clockMillis());
        return unreportedStepMillis.getAndSet(0);
    }

    /**
     * As {@link #clockOffsetMillis()}, by the clocks of this loop's turn. A queue calls it after its work, so that it stores a
     * step together with the messages that it confirms next.
     */
    public long clockOffsetMillis(Loop reader) {
        checkOffset(reader, reader.wallOffsetMillis());
        return clockOffsetMillis;
    }

    private void checkOffset(Loop reader, long offsetMillis) {
        if (Math.abs(offsetMillis - clockOffsetMillis) >= MIN_CLOCK_STEP_MILLIS) {
            adoptOffset(reader);
        }
    }

    private synchronized void adoptOffset(Loop reader) {
        long step = reader.wallMillis() - reader.clockMillis() - clockOffsetMillis;
        if (Math.abs(step) >= MIN_CLOCK_STEP_MILLIS) {
            clockOffsetMillis = clockOffsetMillis + step;
            unreportedStepMillis.addAndGet(step);
            local.values().forEach(RunningQueue::wake);
        }
    }

    /** Makes all local queues page out as many messages as they can, because memory is short. */
    public void pageOut() {
        local.values().forEach(RunningQueue::pageOut);
    }

    /**
     * Stops all queues from sending dead letters and delayed messages, because the node is shutting down.
     *
     * @return completed when the target queues have answered those in flight. One that is left unanswered would be sent
     *     again after the restart, as a duplicate
     */
    public CompletableFuture<?> stopForwarding() {
        isForwarding = false;
        return awaitEach(RunningQueue::whenForwarded);
    }

    public boolean isForwarding() {
        return isForwarding;
    }

    /**
     * Prepares for this node's shutdown: the queues that no other node will take over refuse further publishes that
     * need a confirm.
     *
     * @return completed when all earlier publishes are confirmed. One that is left unconfirmed would be resent by the
     *     publisher's node, as a duplicate
     */
    public CompletableFuture<?> stopConfirming() {
        return awaitEach(RunningQueue::stopConfirming);
    }

    private CompletableFuture<?> awaitEach(BiConsumer<RunningQueue, Runnable> step) {
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (RunningQueue queue : local.values()) {
            CompletableFuture<?> done = new CompletableFuture<>();
            all.add(done);
            step.accept(queue, () -> done.complete(null));
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Asks each queue for the position up to which it may have delivered messages. The answers are keyed like {@link
     * #localIds}. See {@link MessageQueue#noteSeen}. Call it only at shutdown: each queue also stops write-behind, and
     * counts the messages that will not survive the restart as dropped.
     */
    public Map<Long, CompletableFuture<Long>> noteSeen() {
        Map<Long, CompletableFuture<Long>> seen = new HashMap<>();
        local.forEach((id, queue) -> seen.put(id, queue.noteSeen()));
        return seen;
    }

    /** Keeps unused queues from expiring until {@link #resumeExpiry}, while no client can connect. */
    public void suspendExpiry() {
        isExpirySuspended = true;
    }

    /** Lets unused queues expire again. Each queue's {@code x-expires} counts from now. */
    public void resumeExpiry() {
        isExpirySuspended = false;
        local.values().forEach(RunningQueue::renewLease);
    }

    public boolean isExpirySuspended() {
        return isExpirySuspended;
    }

    /** Sets whether this node is closing its client connections, for a shutdown, a drain or a pause. */
    public void interruptClients(boolean interrupts) {
        consumerExit = interrupts ? ConsumerExit.INTERRUPTED : ConsumerExit.LEFT;
    }

    /**
     * The reason to give queues when a channel's consumers are removed now: the client has left, or this node has
     * disconnected it. The reason decides whether auto-delete queues are deleted.
     */
    public ConsumerExit consumerExit() {
        return consumerExit;
    }

    /** Sets the delivery limit of quorum queues that have none from an argument or a policy; negative: none. */
    public void setDefaultDeliveryLimit(int limit) {
        defaultDeliveryLimit = limit < 0 ? Integer.MAX_VALUE : limit;
    }

    /** The default delivery limit of quorum queues; {@link Integer#MAX_VALUE} if there is none. */
    public int defaultDeliveryLimit() {
        return defaultDeliveryLimit;
    }

    /** Lets a simulation choose the queues' internal limits, before any queue starts. A real node keeps the defaults. */
    public void setCapacities(Capacities limits) {
        capacities = limits;
    }

    /** The limits on the internal structures of elastic queues. */
    public Capacities capacities() {
        return capacities;
    }

    /**
     * Sets the receiver of the events about queues. The receiver may be called on any event loop, and on the catalog's
     * loop.
     */
    public void reportTo(BiConsumer<QueueRecord, QueueEvent> receiver) {
        events = receiver;
    }

    public void report(QueueRecord queue, QueueEvent event) {
        events.accept(queue, event);
    }

    /**
     * Makes queues write every persistent message at once, without waiting for a quick acknowledgement. Call it before
     * clients connect.
     */
    public void disableWriteBehind() {
        writeBehinds.forEach(WriteBehind::disable);
    }

    public WriteBehind writeBehind(Loop loop) {
        return writeBehinds.get(loop.index());
    }

    public LoopMemory memory(Loop loop) {
        return loopMemories.get(loop.index());
    }
}
