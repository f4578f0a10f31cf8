package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.Publisher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a connection's acknowledgements from becoming durable before its earlier publishes. A consumer that republishes
 * a message and then acknowledges it would otherwise lose both in a crash: the original deleted, the copy not yet
 * written.
 *
 * <p>An acknowledgement or rejection that follows a publish in flight is {@linkplain Settlement#DEFER deferred}: the
 * consumer gets its next message at once, but the queue deletes the original only when the target queues have confirmed
 * or refused those publishes. A target queue that is deleted or already unreachable counts as refusing. If the link to
 * a target queue's node breaks with a publish in flight, every message whose settlement waits for that publish is
 * requeued. Without confirms the client does not learn of that loss, so the messages that it still holds are requeued
 * too when it settles them. A publish can be such a copy only if the connection has an unsettled delivery from a
 * durable queue, so other publishes are not tracked.
 *
 * <p>During a memory or disk alarm the {@link PublishGate} parks publishes, that is, holds them back. A parked publish
 * defers only the acknowledgements of messages that were delivered before it. Acknowledgements of later deliveries take
 * effect at once, so that they can free resources and end the alarm.
 *
 * <p>Belongs to the connection's loop, and finishes its work after the connection has closed.
 */
public final class AckBarrier implements Publisher.Watcher {
    /**
     * Once this many acknowledgements are deferred, further ones still count against the consumer's prefetch limit
     * until they take effect. That stops deliveries, and so bounds the number that wait.
     */
    private static final int MAX_DEFERRED = 10_000;

    private record Waiting(QueuePort queue, Settlement how, Delivery delivery) {}

    private final Loop loop;
    private final LongAdder waitingOnNode;
    private final HeldDeliveries deliveries = new HeldDeliveries();

    /** The batches of publishes that settlements wait for, oldest first. The first always has a publish in flight. */
    private final ArrayDeque<Batch> batches = new ArrayDeque<>(0);

    /** The number of deliveries from durable queues that the client has not settled. */
    private int held;

    private int deferred;

    /**
     * Settlements that wait for parked publishes. They join a {@link Batch} once the alarm ends and those messages are
     * published.
     */
    private final List<Waiting> behindParked = new ArrayList<>(0);

    /** Whether a publish was lost while the settlements in {@link #behindParked} waited, so that they must requeue. */
    private boolean isLostBeforeParked;

    private long lastBatchNumber;

    /** The settlements of the batches up to this number requeue their messages, because a publish was lost. */
    private long requeueThrough;

    private boolean hasParked;
    private long parkedSoFar;

    /** Consecutive publishes, and the settlements that came after them and before the next publish. */
    private final class Batch implements Publication.Settlement {
        private final List<Waiting> waiting = new ArrayList<>(0);
        private final List<Runnable> followers = new ArrayList<>(0);
        private final long number = ++lastBatchNumber;
        private int inFlight;
        private boolean hasPublishWithoutConfirm;

        /**
         * If one of its publishes was lost, the number of the newest batch at that time; otherwise 0. The lost publish
         * may be the copy of any message whose settlement waited for it, also in a later batch.
         */
        private long lostThrough;

        @Override
        public void settled(Publication publication, PublishOutcome outcome) {
            if (outcome == PublishOutcome.UNKNOWN) {
                lostThrough = lastBatchNumber;
                isLostBeforeParked |= !behindParked.isEmpty();
                if (hasPublishWithoutConfirm) {
                    deliveries.publishLost();
                }
            }
            if (--inFlight == 0) {
                release();
            }
        }
    }

    /**
     * Creates a barrier.
     *
     * @param waitingOnNode counts the waiting settlements of all connections, for a clean shutdown
     */
    AckBarrier(Loop loop, LongAdder waitingOnNode) {
        this.loop = loop;
        this.waitingOnNode = waitingOnNode;
    }

    /** The connection's unsettled deliveries. A publish may be a copy of one of them. */
    public HeldDeliveries deliveries() {
        return deliveries;
    }

    /** Records a delivery that the client must settle. The caller later calls {@link #settle} or {@link #forget}. */
    public void delivered(QueueRecord queue) {
        held += queue.durable() ? 1 : 0;
    }

    /** Records that a delivery returns to its queue without being settled by the client. */
    public void forget(QueueRecord queue) {
        held -= queue.durable() ? 1 : 0;
    }

    @Override
    public Publication.@Nullable Settlement watch(boolean expectsConfirm) {
        if (held == 0 && behindParked.isEmpty()) {
            return null;
        }
        Batch batch = batches.isEmpty() || !batches.getLast().waiting.isEmpty() ? newBatch() : batches.getLast();
        batch.inFlight++;
        batch.hasPublishWithoutConfirm |= !expectsConfirm;
        return batch;
    }

    /** Records that the {@link PublishGate} has parked a publish: it holds the message back until an alarm ends. */
    void parked() {
        hasParked = true;
        parkedSoFar++;
    }

    /**
     * The number of publishes that alarms have parked so far. A protocol that goes on decoding while publishes are
     * parked stores this number with each delivery, and later passes it to {@link #settle}.
     */
    public long parkedSoFar() {
        return parkedSoFar;
    }

    /** Records that all parked messages have been published or discarded. */
    void unparked(boolean arePublished) {
        hasParked = false;
        if (!behindParked.isEmpty()) {
            Batch batch = arePublished && !batches.isEmpty() ? batches.getLast() : newBatch();
            if (!arePublished || isLostBeforeParked) {
                batch.lostThrough = batch.number;
            }
            isLostBeforeParked = false;
            batch.waiting.addAll(behindParked);
            waitingOnNode.add(behindParked.size());
            behindParked.clear();
            release();
        }
    }

    private Batch newBatch() {
        batches.add(new Batch());
        return batches.getLast();
    }

    /**
     * Settles a delivery. If the settlement must wait for earlier publishes, this class sends it to the queue later.
     * Otherwise it goes to {@code returns} now. It waits for parked messages only if one was parked after the delivery
     * was made.
     *
     * @param parkedBefore the value of {@link #parkedSoFar} at the time of the delivery, or its present value for a
     *     protocol that stops decoding while a publish is parked
     */
    public void settle(
            QueueRecord record,
            QueuePort queue,
            Settlement how,
            Delivery delivery,
            HeldDeliveries.Hold hold,
            Returns returns,
            long parkedBefore) {
        forget(record);
        boolean removesDurably = record.durable() && how.isFinal();
        Settlement effective = removesDurably && hold.mayHaveLostCopy() ? Settlement.RELEASE : how;
        boolean mayHaveParkedCopy = hasParked && parkedSoFar > parkedBefore;
        if (!removesDurably || (batches.isEmpty() && !mayHaveParkedCopy)) {
            returns.settle(loop, queue, effective, delivery);
            return;
        }
        Waiting settlement = new Waiting(queue, effective, delivery);
        if (mayHaveParkedCopy) {
            behindParked.add(settlement);
        } else {
            batches.getLast().waiting.add(settlement);
            waitingOnNode.increment();
        }
        if (++deferred <= MAX_DEFERRED || mayHaveParkedCopy) {
            queue.settle(loop, Settlement.DEFER, delivery);
        }
    }

    /** Runs an action once the settlements that are now deferred for this queue have been sent to the queue. */
    public void afterSettlements(QueuePort queue, Runnable action) {
        for (Iterator<Batch> newestFirst = batches.descendingIterator(); newestFirst.hasNext(); ) {
            Batch batch = newestFirst.next();
            if (batch.waiting.stream().anyMatch(one -> one.queue == queue)) {
                batch.followers.add(action);
                return;
            }
        }
        action.run();
    }

    private void release() {
        List<Runnable> followers = new ArrayList<>();
        Returns returns = new Returns();
        while (!batches.isEmpty() && batches.getFirst().inFlight == 0) {
            Batch batch = batches.removeFirst();
            requeueThrough = Math.max(requeueThrough, batch.lostThrough);
            for (Waiting one : batch.waiting) {
                returns.add(one.queue, batch.number <= requeueThrough ? Settlement.RELEASE : one.how, one.delivery);
            }
            followers.addAll(batch.followers);
            deferred -= batch.waiting.size();
            waitingOnNode.add(-batch.waiting.size());
        }
        returns.send(loop);
        followers.forEach(Runnable::run);
    }
}
