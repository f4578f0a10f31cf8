package io.jumpmq.cluster.failover;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.metrics.DropReason;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The {@link QueuePort} of a queue in a cluster, which stays the same when the leader changes. It forwards operations
 * to the leader that the catalog names. Each loop keeps its unanswered operations in an {@link OriginQueue}, so that
 * clients see a change of leader only as a pause.
 */
public final class FailoverQueue implements QueuePort {
    /** How long clients wait for a queue that has no working leader. */
    public static final long TIMEOUT_MILLIS = 30_000;

    private static final long NEVER = Long.MAX_VALUE;

    private final QueueRecord record;
    private final Origins origins;

    /** Each loop's state for this queue, by loop index. It exists only while the loop uses the queue. */
    private final AtomicReferenceArray<@Nullable OriginQueue> byLoop;

    private volatile LeaderLocation route;

    /** When a loop first found the queue without a working leader. */
    private volatile long downSinceMillis = NEVER;

    public FailoverQueue(QueueRecord record, LeaderLocation route, Origins origins) {
        this.record = record;
        this.route = route;
        this.origins = origins;
        this.byLoop = new AtomicReferenceArray<>(origins.loops().size());
    }

    // The leader.

    /** Where the queue's leader is now. Any thread may call it. */
    public LeaderLocation route() {
        return route;
    }

    /** Tells the loops that use the queue of its new leader or replica set. Call it on the catalog's loop. */
    public void follow(LeaderLocation next) {
        LeaderLocation before = route;
        route = next;
        if (before.port().creditWindow() == 0 || next.port().creditWindow() == 0) {
            origins.alarmChanged();
        }
        boolean isNewEpoch = next.epoch() != before.epoch() || !before.leadsTo(next.site());
        if (isNewEpoch) {
            noteUp();
        }
        boolean isAwaited = next.isReplicated() && (isNewEpoch || (next.awaitsHandOver() && !before.awaitsHandOver()));
        BitSet loops = isAwaited ? awaitedLoops() : usingLoops();
        for (int index = loops.nextSetBit(0); index >= 0; index = loops.nextSetBit(index + 1)) {
            Origins.OriginLoop origin = origins.loops().get(index);
            origin.loop.submit(
                    loop -> {
                        OriginQueue queue = byLoop.get(loop.index());
                        if (queue != null) {
                            queue.follow(route);
                        } else if (isAwaited) {
                            EmptyResumption.start(this, origin, LeaderBackoff.LEADER_WAIT_MILLIS);
                        }
                    },
                    origin.loop);
        }
    }

    /** The loops whose resumptions a leader needs from this node before it delivers, or transfers the leadership. */
    private BitSet awaitedLoops() {
        BitSet loops = usingLoops();
        if (loops.isEmpty()) {
            loops.set((int) (record.id() % byLoop.length()));
        }
        return loops;
    }

    /** The indexes of the loops that have state for this queue. Any thread may call it. */
    BitSet usingLoops() {
        BitSet loops = new BitSet(byLoop.length());
        for (int index = 0; index < byLoop.length(); index++) {
            loops.set(index, byLoop.get(index) != null);
        }
        return loops;
    }

    /** Sends the resumption that the leader has requested from a loop. Call it on that loop. */
    public void resumptionRequested(Loop loop) {
        OriginQueue queue = byLoop.get(loop.index());
        if (queue != null) {
            queue.verifyLeader();
        } else {
            EmptyResumption.start(this, origins.loops().get(loop.index()), 0);
        }
    }

    /**
     * Handles the loss of a loop's lane to a node. Call it on that loop, before failing the operations that the lane
     * carried.
     */
    public void laneLost(Loop from, NodeId node) {
        if (route.node().equals(node)) {
            noteDown(from.nowMillis());
        }
        OriginQueue queue = byLoop.get(from.index());
        if (queue != null) {
            queue.laneLost(node);
        }
    }

    /**
     * Resets the failover timeout and wakes the loop's waiting work, if the node to which its lane has opened is the
     * leader's. Call it on that loop.
     */
    public void laneOpened(Loop from, NodeId node) {
        if (route.node().equals(node)) {
            noteUp();
            OriginQueue queue = byLoop.get(from.index());
            if (queue != null) {
                queue.laneOpened();
            }
        }
    }

    /** Resets the failover timeout, because the leader works or may work again. */
    void noteUp() {
        downSinceMillis = NEVER;
    }

    /** Starts the failover timeout unless it is running, and returns for how long the queue has been down. */
    long noteDown(long nowMillis) {
        long since = Math.min(downSinceMillis, nowMillis);
        downSinceMillis = since;
        return nowMillis - since;
    }

    /** Whether another replica takes over when the leader fails. */
    boolean failsOver() {
        return route.isReplicated() && record.settings().quorum();
    }

    public QueueRecord record() {
        return record;
    }

    Origins origins() {
        return origins;
    }

    boolean isUsedBy(Loop loop) {
        return byLoop.get(loop.index()) != null;
    }

    private OriginQueue on(Loop loop) {
        OriginQueue queue = byLoop.get(loop.index());
        if (queue == null) {
            queue = new OriginQueue(this, origins.loops().get(loop.index()));
            byLoop.set(loop.index(), queue);
            queue.origin.queues.add(queue);
            // A change of leader that came just now may have missed this loop.
            queue.follow(route);
        }
        queue.wasUsed = true;
        return queue;
    }

    /** Drops a loop's state, which has no work left. Call it on that loop. */
    void forget(Loop loop) {
        byLoop.set(loop.index(), null);
    }

    /**
     * Whether a query may go straight to the leader, bypassing the {@link OriginQueue}. It may if the queue is not
     * replicated, and this loop has sent nothing that the query could overtake.
     */
    private boolean needsNoAttachment(Loop from) {
        return !route.isReplicated() && !isUsedBy(from);
    }

    // Publishing.

    @Override
    public void publish(Loop from, Message message) {
        OriginQueue queue = on(from);
        if (queue.moveWait.isActive()) {
            queue.moveWait.hold(
                    () -> queue.publishes.add(message, null),
                    () -> origins.drops().count(DropReason.UNREACHABLE, record, 1));
        } else {
            queue.publishes.add(message, null);
        }
    }

    @Override
    public void publish(Loop from, Publication publication) {
        OriginQueue queue = on(from);
        if (queue.moveWait.isActive()) {
            queue.moveWait.hold(
                    () -> queue.publishes.add(publication.message(), publication),
                    () -> publication.answer(from, PublishOutcome.UNREACHABLE));
        } else {
            queue.publishes.add(publication.message(), publication);
        }
    }

    /**
     * Publishes a message that is being moved here from the queue's former node. It bypasses the {@link MoveWait},
     * which holds all other publishes until these messages have arrived.
     */
    public void publishMoved(Loop from, Publication publication) {
        on(from).publishes.add(publication.message(), publication);
    }

    @Override
    public String alarm() {
        return route.port().alarm();
    }

    @Override
    public void requestCredit(Loop from, Runnable grant) {
        OriginQueue queue = on(from);
        if (queue.moveWait.isActive()) {
            queue.moveWait.hold(() -> queue.publishes.requestCredit(grant), grant);
        } else {
            queue.publishes.requestCredit(grant);
        }
    }

    /**
     * How many bytes of publish credit a publisher gets at a time. It is 0 if the leader grants none. It is also 0 if
     * this node has used up its message memory, because the node keeps each publish until the leader answers it.
     */
    @Override
    public int creditWindow() {
        return origins.isMemorySpent() || route.port().creditWindow() == 0
                ? 0
                : origins.limits().publishBytes();
    }

    @Override
    public boolean isHere() {
        return route.isHere();
    }

    @Override
    public boolean needsOtherNodes() {
        LeaderLocation now = route;
        return !now.isHere() || now.replicas().replicas().size() > 1;
    }

    // Consuming.

    @Override
    public long subscribe(Loop from, Subscription terms, Subscriber subscriber) {
        return on(from).consumers.subscribe(terms, subscriber);
    }

    @Override
    public void credit(Loop from, long consumer, int count, boolean drain) {
        FailoverConsumer known = on(from).consumers.get(consumer);
        if (known != null) {
            known.credit(count, drain);
        }
    }

    @Override
    public void requireCredit(Loop from, long consumer, boolean required) {
        FailoverConsumer known = on(from).consumers.get(consumer);
        if (known != null) {
            known.requireCredit(required);
        }
    }

    @Override
    public void setPrefetch(Loop from, long consumer, int prefetch) {
        FailoverConsumer known = on(from).consumers.get(consumer);
        if (known != null) {
            known.setPrefetch(prefetch);
        }
    }

    @Override
    public void reportProgress(Loop from, long consumer, ChannelProgress progress) {
        FailoverConsumer known = on(from).consumers.get(consumer);
        if (known != null) {
            known.reportProgress(progress);
        }
    }

    @Override
    public void written(Loop from, long consumer, int bytes) {
        FailoverConsumer known = on(from).consumers.get(consumer);
        if (known != null) {
            known.written(bytes);
        }
    }

    @Override
    public void unsubscribe(Loop from, long consumer, Receiver<Long> ended) {
        on(from).consumers.unsubscribe(consumer, ended);
    }

    @Override
    public void close(
            Loop from, List<Long> consumers, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed) {
        on(from).consumers.close(consumers, unsettled, exit, closed);
    }

    @Override
    public boolean serves(long consumer) {
        FailoverConsumer known = find(consumer);
        return known != null && known.isServed();
    }

    @Override
    public @Nullable String memberOf(long consumer) {
        FailoverConsumer known = find(consumer);
        return known == null ? null : known.member();
    }

    private @Nullable FailoverConsumer find(long consumer) {
        OriginQueue queue = byLoop.get(OriginConsumers.loopOf(consumer, byLoop.length()));
        return queue == null ? null : queue.consumers.get(consumer);
    }

    @Override
    public void request(
            Loop from,
            Delivery delivery,
            DeliveryRequest request,
            Receiver<QueueReply<DeliveryRequest.Outcome>> answer) {
        new WorkerRequest(on(from), delivery, request).send(answer);
    }

    @Override
    public void annotate(Loop from, Delivery delivery, MessageHeader header) {
        on(from).settlements.annotate(delivery, header);
    }

    @Override
    public void settle(Loop from, Settlement how, Delivery delivery) {
        on(from).settlements.settle(how, delivery);
    }

    @Override
    public void settle(Loop from, Settlement how, List<Delivery> deliveries) {
        on(from).settlements.settle(how, deliveries);
    }

    @Override
    public boolean watchSettlement(Loop from, Delivery delivery, Receiver<Boolean> safe) {
        if (!failsOver() || record.isDeleted()) {
            return false;
        }
        on(from).settlements.watch(delivery, safe);
        return true;
    }

    // Requests.

    @Override
    public void get(Loop from, boolean noAck, Receiver<QueueReply<Fetched>> answer) {
        on(from).requests.get(noAck, answer);
    }

    @Override
    public void relay(
            Loop from,
            Delivery delivery,
            boolean isSuspect,
            long availability,
            Receiver<QueueReply<Optional<Settlement>>> answer) {
        route.port().relay(from, delivery, isSuspect, availability, answer);
    }

    @Override
    public void purge(Loop from, Receiver<QueueReply<Integer>> answer) {
        OriginQueue queue = on(from);
        Runnable purge = () -> queue.requests.sendAtMostOnce((leader, reply) -> leader.purge(from, reply), answer);
        if (queue.moveWait.isActive()) {
            queue.moveWait.hold(purge, () -> answer.receive(new QueueReply.Unreachable<>(/* isInDoubt= */ false)));
        } else {
            purge.run();
        }
    }

    @Override
    public void stat(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        if (needsNoAttachment(from)) {
            statNow(from, answer);
        } else {
            on(from).requests.sendUntilAnswered((leader, reply) -> leader.stat(from, reply), answer);
        }
    }

    @Override
    public void snapshot(Loop from, Receiver<QueueReply<ElasticSnapshot>> answer) {
        route.port().snapshot(from, answer);
    }

    @Override
    public @Nullable ElasticFigures elasticFigures() {
        return route.port().elasticFigures();
    }

    /**
     * Answers with the queue's next position, which is above those of all earlier publishes. A replicated queue first
     * makes those publishes safe, because a resend to the next leader would give them higher positions.
     */
    @Override
    public void mark(Loop from, Receiver<QueueReply<Long>> answer) {
        if (!route.isReplicated()) {
            QueuePort.super.mark(from, answer);
        } else {
            on(from).requests.sendUntilAnswered((leader, reply) -> leader.checkpoint(from, reply), answer);
        }
    }

    @Override
    public void statNow(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        route.port().stat(from, answer);
    }

    @Override
    public void delete(Loop from, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        on(from).requests.sendUntilAnswered((leader, reply) -> leader.delete(from, request, reply), answer);
    }

    /**
     * Restarts the queue's {@code x-expires} timer. It is not repeated after a failover, because a new leader starts a
     * new timer.
     */
    @Override
    public void touch(Loop from) {
        route.port().touch(from);
    }

    // The queue as a whole.

    @Override
    public String name() {
        return record.name();
    }

    @Override
    public QueueFigures figures() {
        return route.port().figures();
    }

    @Override
    public QueueLag lag() {
        return route.port().lag();
    }

    @Override
    public void settingsChanged(Loop from) {
        route.port().settingsChanged(from);
    }

    /** Ends each loop's pending work, because the queue is deleted. The messages are discarded by the leader's node. */
    @Override
    public void deleted(Loop from) {
        for (int index = 0; index < byLoop.length(); index++) {
            OriginQueue queue = byLoop.get(index);
            if (queue != null) {
                // The loop receives this only after the catalog's turn has ended. So if the cluster has deleted a
                // connection's exclusive queue, the connection is closed before its consumers are cancelled.
                from.send(queue.loop, OriginQueue::deleted, queue);
            }
        }
    }

    @Override
    public String toString() {
        return record.toString();
    }
}
