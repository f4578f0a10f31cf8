package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingKey;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.stored.Remainder;
import io.jumpmq.broker.runtime.AbandonedQueues;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.RingWaitTimeouts;
import io.jumpmq.broker.runtime.RingWaitTimeouts.Obstacle;
import java.util.Set;

/**
 * Runs on a queue from which an ordered ring has moved keys. The keys' new queues wait for this one (a {@link
 * RingWait}). This class ends those waits when this queue's older messages are settled, when it has no order to keep,
 * or when it has made no progress for too long. It polls, so that settlements cost nothing extra, and does so only while a wait can make progress. It
 * runs on the loop of the queue's leader.
 *
 * <p>An <i>epoch</i> here is the sequence number of a ring change that moved keys to or from this queue. The queue's
 * epochs rise, but may have gaps. An epoch's {@linkplain Barriers barrier} is the position at which it begins.
 */
final class RingWaitWatch {
    private static final long MAX_POLL_MILLIS = 100;

    /**
     * If the queue has known a newer epoch than the catalog for this long, it asks the catalog to raise its epoch to
     * match. The catalog may have lost the epoch in a power failure or a restore.
     */
    private static final long CATALOG_LAG_MILLIS = 2_000;

    private final QueueContext context;
    private final VirtualHost vhost;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final SafetyWaits safety;
    private final Barriers barriers;
    private final RingWaitTimeouts timeouts;
    private final RingWaitStall stall;
    private volatile Remainder remainder;

    // When restart() was last called, and when a wait last made progress. Both are read from RingWaitTimeouts.clock().
    private long restartedAt;
    private long progressAt;

    /** The cause to report if the wait makes no progress. */
    private Obstacle obstacle = Obstacle.STALLED;

    private Timer timer = Timer.NONE;
    private boolean isPolling;
    private boolean wasRetiring;

    // drainedEpoch is the last epoch before whose barrier all messages are settled. safeEpoch is the last one for which
    // those settlements are also safe in the log, so it is never higher.
    private long drainedEpoch;
    private volatile long safeEpoch;

    /** When {@link #drainedEpoch} last rose, by the same clock as {@link #progressAt}. */
    private long drainedAt;

    RingWaitWatch(LeaderContext leader, VirtualHost vhost, MessageQueue core, SafetyWaits safety, Barriers barriers) {
        this.context = leader.node();
        this.vhost = vhost;
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
        this.safety = safety;
        this.barriers = barriers;
        this.timeouts = new RingWaitTimeouts(context, loop);
        this.stall = new RingWaitStall(loop, core);
        this.remainder = core.remainder();
    }

    /**
     * The number and the range of positions of the messages that are left in the queue. Any thread may call it, and the
     * result may be slightly stale.
     */
    Remainder remainder() {
        return remainder;
    }

    /** The last epoch before whose barrier all messages are safely settled. Any thread may call it. */
    long safeEpoch() {
        return safeEpoch;
    }

    /** For how long the oldest wait for this queue has made no progress; 0 if none can make any. */
    long millisWithoutProgress() {
        return timeouts.clock() - progressAt;
    }

    /** Polls at once, and then less and less often. Call it when the waits or barriers have changed. */
    void restart() {
        restartedAt = timeouts.clock();
        poll();
    }

    private void poll() {
        timer.cancel();
        if (queue.isDeleted()) {
            return;
        }
        long before = timeouts.clock();
        timeouts.advance(isPolling);
        long sinceRestart = timeouts.clock() - restartedAt;
        boolean isAhead = barriers.lastEpoch() > queue.epoch();
        if (isAhead && sinceRestart >= CATALOG_LAG_MILLIS) {
            propose(new Command.RaiseQueueEpoch(queue.vhost(), queue.name(), queue.id(), barriers.lastEpoch()));
        }
        isPolling = watchRingWaits(timeouts.clock() - before) || isAhead;
        if (isPolling) {
            // A queue that has settled everything only waits for its log or the catalog, and needs to poll only in case
            // they fail.
            boolean isIdle = context.commands().isCutOff() || drainedEpoch >= barriers.lastEpoch();
            long delay = isIdle ? MAX_POLL_MILLIS : Math.min(1 + sinceRestart / 8, MAX_POLL_MILLIS);
            timer = mailbox.schedule(this::poll, delay);
        }
    }

    /**
     * Ends the waits that are settled or overdue. Returns whether a wait can make progress before the next call of
     * {@link #restart}.
     */
    private boolean watchRingWaits(long elapsedMillis) {
        long oldestRemoved = core.takeOldestRemoved();
        long known = Math.min(queue.epoch(), barriers.lastEpoch());
        RingWait first = vhost.ringWaits().firstOf(queue.id());
        if (first == null || first.epoch() > known) {
            startTimeout(Obstacle.STALLED);
            stall.reset();
            return false;
        }
        remainder = core.remainder();
        long settled = Math.min(known, Math.max(lastEpochWithoutOrder(), lastSettledEpoch()));
        if (settled >= first.epoch()) {
            awaitSafety(settled);
        }
        long awaited = vhost.ringWaits().firstAwaitedBy(queue.id());
        if (first.epoch() <= safeEpoch && awaited < safeEpoch) {
            awaited = firstUnsettledEpoch(awaited);
        }
        if (awaited < first.epoch() && awaited <= settled) {
            startTimeout(Obstacle.NOT_STARTED);
            stall.reset();
            return false;
        }
        boolean hasLostOlder = oldestRemoved < barriers.positionOf(first.epoch());
        if (hasLostOlder) {
            startTimeout(Obstacle.STALLED);
        }
        if (first.epoch() > safeEpoch) {
            checkTimeout(first, hasLostOlder, elapsedMillis);
            return true;
        }
        startTimeout(obstacle);
        if (first.epoch() <= awaited) {
            assert safeEpoch <= drainedEpoch : "epoch " + safeEpoch + " ends before it has drained";
            propose(new Command.EndWaits(queue.vhost(), queue.id(), Math.min(safeEpoch, awaited)));
        }
        return true;
    }

    /**
     * The epoch up to which no chain holds this queue's waits. A wait for a queue that has settled its older messages need not have
     * ended yet. Without that rule, each change in a series of joins and leaves would cost a command from each queue.
     *
     * @param awaited the epoch of the first wait that holds this queue back, which is the least result
     */
    private long firstUnsettledEpoch(long awaited) {
        long first = Long.MAX_VALUE;
        for (long id : vhost.ringWaits().losingQueues()) {
            first = Math.min(first, firstUnsettledEpochOf(id));
            if (first <= awaited) {
                return awaited;
            }
        }
        return first;
    }

    /** Nothing is known of a queue on another node, and a deleted one has no messages. */
    private long firstUnsettledEpochOf(long queueId) {
        RingWait first = vhost.ringWaits().firstOf(queueId);
        QueueRecord losing = first == null ? null : vhost.queue(first.queue());
        if (first == null || losing == null || losing.id() != queueId) {
            return Long.MAX_VALUE;
        }
        long settled = context.queues().settledEpoch(losing);
        return Math.max(first.epoch(), settled + 1);
    }

    /**
     * Ends a wait if it is overdue. A retirement lets the consumers of other queues settle this queue's messages, so
     * the timeout starts again with it, and leaves {@code x-retire-after} the time to begin one.
     */
    private void checkTimeout(RingWait first, boolean hasLostOlder, long elapsedMillis) {
        boolean isRetiring = vhost.retirements().of(queue) != null;
        if ((isRetiring && !wasRetiring) || context.queues().abandoned().awaitsConsumers(queue)) {
            stall.restart();
            startTimeout(Obstacle.STALLED);
        }
        wasRetiring = isRetiring;
        ExchangeRecord ring = vhost.exchange(first.exchange());
        boolean mayRetire = !isRetiring && core.figures().consumers() == 0;
        long extension = ring != null && mayRetire ? AbandonedQueues.delayMillis(ring) : 0;
        RingOrdering ordering = RingWaitTimeouts.orderingOf(vhost, first);
        if (ordering.explicitTimeoutMillis().isPresent()) {
            timeouts.check(vhost, queue, first, obstacle, millisWithoutProgress() - extension, Long.MAX_VALUE);
            return;
        }
        long barrier = barriers.positionOf(first.epoch());
        stall.measure(vhost, first, barrier, ordering.isRequestedFor(queue), hasLostOlder, elapsedMillis);
        // If only messages that are put off hold this wait, a later one may still be making progress.
        long firstDue = core.unfinished().firstDuePosition();
        long lastEpoch = firstDue < barrier ? Long.MAX_VALUE : barriers.lastEpochUpTo(firstDue);
        // A wait that is over but for the log's flush can be overdue only if that flush stalls.
        long stalledMillis = first.epoch() <= drainedEpoch ? timeouts.clock() - drainedAt : stall.millis();
        timeouts.check(vhost, queue, first, obstacle, stalledMillis - extension, lastEpoch);
    }

    private void startTimeout(Obstacle expected) {
        progressAt = timeouts.clock();
        obstacle = expected;
    }

    /** The last epoch up to which no wait has an order to keep; 0 if the oldest one has. */
    private long lastEpochWithoutOrder() {
        return hasOrderOfItsOwn(core)
                ? 0
                : vhost.ringWaits().ofQueue(queue.id()).stream()
                        .takeWhile(ringWait ->
                                !RingWaitTimeouts.orderingOf(vhost, ringWait).isRequestedFor(queue))
                        .mapToLong(RingWait::epoch)
                        .reduce(0, Math::max);
    }

    /** Whether a queue's keys may be in order although no application has asked for that: it has one consumer, or has had some. */
    static boolean hasOrderOfItsOwn(MessageQueue core) {
        return core.figures().consumers() <= 1 && !core.clients().hasNeverHadConsumer();
    }

    /**
     * The last epoch before whose barrier all messages are settled. A message that is unsettled or parked is disregarded if
     * the ring change does not move its key. The keys of the other ready messages are not known.
     */
    private long lastSettledEpoch() {
        long settled = barriers.lastEpochUpTo(remainder.oldest());
        assert settled <= drainedEpoch || !core.gate().hasReadyBefore(barriers.positionOf(settled))
                : "a ready message precedes the barrier of the drained epoch " + settled;
        // The messages that this queue's own gate has set aside must not be taken for parked ones.
        long limit = barriers.lastEpochUpTo(
                Math.min(core.unfinished().firstReadyPosition(), core.gate().position()));
        for (RingWait ringWait : vhost.ringWaits().ofQueue(queue.id())) {
            if (ringWait.epoch() > limit) {
                break;
            } else if (ringWait.epoch() > Math.max(settled, drainedEpoch) && mayMoveHeldKey(ringWait)) {
                return ringWait.epoch() - 1;
            }
        }
        return Math.max(settled, limit);
    }

    /** Whether a wait's ring change may have moved the key of an unsettled or parked message from before its barrier. */
    private boolean mayMoveHeldKey(RingWait ringWait) {
        KeyMove move = KeyMove.of(vhost, ringWait);
        long barrier = barriers.positionOf(ringWait.epoch());
        return move == null
                || core.unfinished().hasHeldBefore(barrier, message -> move.leaves(message, queue.name()))
                || !core.keys()
                        .parkedBefore(barrier)
                        .allMatch(key -> RingKey.of(move.ring(), queue, Set.of(queue), key)
                                .staysOrReturns(move.change()));
    }

    /**
     * Records that all messages before an epoch are settled, and marks the epoch as safe once the log is safe. Until
     * then, a restart or a failover could bring back a message or lose the barrier.
     */
    private void awaitSafety(long epoch) {
        if (epoch > drainedEpoch) {
            drainedEpoch = epoch;
            drainedAt = timeouts.clock();
            safety.add(
                    () -> mailbox.send(loop, () -> {
                        safeEpoch = Math.max(safeEpoch, epoch);
                        restart();
                    }),
                    () -> {});
        }
    }

    private void propose(Command command) {
        timeouts.propose(command, changes -> {});
    }
}
