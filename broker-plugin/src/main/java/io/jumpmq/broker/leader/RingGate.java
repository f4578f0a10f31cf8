package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.KeyWait;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.runtime.QueueContext;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a queue's messages in order while an ordered ring moves keys to or from it. The catalog raises the queue's
 * epoch with each such change. This class records the position at which each epoch begins (its {@linkplain Barriers
 * barrier}), refuses publishes that were routed in older epochs, and tells the queue's gate of each unfinished {@link
 * RingWait}. It runs on the queue's loop. Reasons: {@code docs/decisions/0021-ordered-rings.md}.
 */
final class RingGate {
    private static final long POLL_MILLIS = 100;

    /** While the queue knows a newer epoch than the catalog, all its newer messages wait, so it polls this often. */
    private static final long CATCH_UP_MILLIS = 5;

    private final LeaderContext leader;
    private final QueueContext context;
    private final QueueRecord queue;
    private final MessageQueue core;
    private final SafetyWaits safety;
    private final Barriers barriers = new Barriers();
    private final Gate gate;

    /** The last epoch that both the catalog and the barriers had when the gate was last moved. */
    private long followedEpoch;

    /** The epoch in which the queue last asked for probes of the queues that it awaits. A new wait raises the epoch. */
    private long probedEpoch;

    /** Where the gate holds back all messages, because the catalog does not know their epoch. */
    private long unknownFrom = Backlog.NO_GATE;

    private Timer timer = Timer.NONE;

    /** Whether a call of {@link #followNotice} is pending. */
    private final AtomicBoolean isNoticePending = new AtomicBoolean();

    // Null until the queue has its first barrier.
    private @Nullable AwaitedQueues awaited;
    private volatile @Nullable RingWaitLimits limits;

    /** Ends the ring waits of other queues that wait for this one; null until the queue has its first barrier. */
    private volatile @Nullable RingWaitWatch watch;

    RingGate(LeaderContext leader, MessageQueue core, SafetyWaits safety) {
        this.leader = leader;
        this.context = leader.node();
        this.queue = leader.queue();
        this.core = core;
        this.safety = safety;
        this.gate = core.gate();
        if (queue.hasFirstLeaderOn(context.incarnation())) {
            core.clients().noteFirstLeader();
        }
    }

    /** Restores the barriers and the gate from the log, before the queue delivers anything. */
    void start() {
        barriers.restore(core.states().get(StateSlot.BARRIERS));
        VirtualHost vhost = vhost();
        if (vhost != null && barriers.lastEpoch() > 0) {
            moveGate(vhost);
        }
        byte[] stored = core.states().get(StateSlot.GATE);
        boolean keepsTtl =
                stored.length > 0 && vhost != null && core.clients().hasNeverHadConsumer() && mayKeepTtl(vhost);
        gate.restore(stored, keepsTtl, leader.loop().nowMillis());
        core.clients().restore(leader.loop().nowMillis());
        leader.mailbox().run(this::followEpoch);
    }

    /** Call it before the queue gets a message that has no route. */
    void prepareForMessage() {
        if (queue.epoch() > barriers.lastEpoch()) {
            addBarrier(queue.epoch());
            follow();
        }
    }

    /**
     * Whether a publish must be refused because it was routed before the latest ring change that this queue knows. If
     * its route has a newer epoch than the queue knows, a barrier is added for that epoch.
     */
    boolean refuses(RouteVersion route) {
        prepareForMessage();
        if (route.epoch() != RouteVersion.CURRENT && route.epoch() > barriers.lastEpoch()) {
            addBarrier(route.epoch());
            follow();
        }
        return route.epoch() < barriers.lastEpoch();
    }

    /**
     * As {@link #follow}, but a queue that has lost keys first sets the barrier of its epoch. Any other needs none until its next
     * message, so the idle queues of a ring write nothing when another leaves.
     */
    void followEpoch() {
        long known = queue.epoch();
        VirtualHost vhost = vhost();
        if (vhost != null && !queue.isDeleted() && vhost.ringWaits().firstOf(queue.id()) != null) {
            addBarrier(known);
        }
        follow();
    }

    /**
     * Whether the catalog's loop must send a notice of a change, which must then call {@link #followNotice}. A pending notice
     * covers later changes too. A queue may wait for hundreds of others, whose waits all end at about the same time.
     */
    boolean needsNotice() {
        return !isNoticePending.getAndSet(true);
    }

    void followNotice() {
        isNoticePending.set(false);
        follow();
    }

    /** Updates the gate from the catalog. */
    void follow() {
        VirtualHost vhost = vhost();
        if (vhost == null || queue.isDeleted()) {
            return;
        }
        if (vhost.retirements().of(queue) != null) {
            addBarrier(queue.epoch());
        }
        long known = queue.epoch();
        if (known != probedEpoch && !vhost.ringWaits().awaitedBy(queue.id()).isEmpty()) {
            probedEpoch = known;
            context.queues().probes().watch(leader.loop(), queue);
        }
        if (barriers.lastEpoch() == 0) {
            return;
        }
        boolean hasReleased = moveGate(vhost);
        saveGate();
        if (hasReleased) {
            core.tick(leader.loop().nowMillis());
        }
        checkLimits(vhost);
        RingWaitWatch started = watch;
        if (started == null) {
            started = new RingWaitWatch(leader, vhost, core, safety, barriers);
            watch = started;
        }
        started.restart();
    }

    private void addBarrier(long epoch) {
        VirtualHost vhost = vhost();
        if (vhost == null || epoch <= barriers.lastEpoch()) {
            return;
        }
        long unknown = queue.epoch() + 1; // The catalog may yet learn of waits from this epoch on.
        RingWait first = vhost.ringWaits().firstOf(queue.id());
        long needed = Math.min(unknown, vhost.ringWaits().firstAwaitedBy(queue.id()));
        barriers.removeBefore(first == null ? needed : Math.min(needed, first.epoch()));
        barriers.add(epoch, core.nextPosition());
        core.states().save(StateSlot.BARRIERS, barriers.encode());
        if (context.commands().catalog().cluster().has(CatalogFeature.DEFAULT_ORDER)) {
            core.clients().save(); // A leader of an earlier release would leave the record when a consumer comes.
        }
    }

    /** Returns whether the gate may have released messages. */
    private boolean moveGate(VirtualHost vhost) {
        if (awaited == null) {
            awaited = new AwaitedQueues(queue);
            limits = new RingWaitLimits(leader, core, awaited);
        }
        core.clients().beforeRelease();
        followedEpoch = Math.min(queue.epoch(), barriers.lastEpoch());
        List<KeyWait> ended = awaited.follow(vhost, barriers, followedEpoch);
        gate.await(awaited, awaited.firstBarrier());
        long before = unknownFrom;
        unknownFrom = barriers.positionOf(followedEpoch + 1);
        long now = leader.loop().nowMillis();
        if (unknownFrom != before) {
            gate.moveTo(unknownFrom, core.oldestPosition(), now);
        }
        long lastServed = core.clients().lastServedMillis(now);
        if (!ended.isEmpty()) {
            boolean keepsTtl = gate.ttlExtension().hasDelayedNoClient(lastServed) && mayKeepTtl(vhost);
            gate.release(ended, core.oldestPosition(), keepsTtl, now);
        }
        boolean isReleasing = unknownFrom > before || !ended.isEmpty();
        if (isReleasing) {
            gate.ttlExtension().released(lastServed, gate.isClosed(), now);
        }
        return isReleasing;
    }

    /**
     * A TTL with a dead-letter exchange may serve as a delay, if no client consumes the queue. Only a ring that asks for order
     * restarts it even then.
     */
    private boolean mayKeepTtl(VirtualHost vhost) {
        return queue.settings().deadLetterExchange() != null
                && !vhost.isOnRing(
                        queue,
                        ring -> ring.ordering() != null && ring.ordering().isRequested());
    }

    private void saveGate() {
        byte[] stored = core.states().get(StateSlot.GATE);
        byte[] current = gate.encode();
        if (stored.length == 0 ? gate.isClosed() : !Arrays.equals(stored, current)) {
            core.states().save(StateSlot.GATE, current);
        }
    }

    private void checkLimits(VirtualHost vhost) {
        Objects.requireNonNull(limits).check(vhost);
        gate.ttlExtension().save(leader.loop().nowMillis());
        timer.cancel();
        if (gate.isClosed()) {
            boolean isBehind =
                    unknownFrom != Backlog.NO_GATE && !context.commands().isCutOff();
            timer = leader.mailbox().schedule(() -> poll(vhost), isBehind ? CATCH_UP_MILLIS : POLL_MILLIS);
        }
    }

    /** A queue learns of a change with a delay, for which its keys must not wait. */
    private void poll(VirtualHost vhost) {
        if (followedEpoch != Math.min(queue.epoch(), barriers.lastEpoch())) {
            follow();
        } else if (!queue.isDeleted()) {
            checkLimits(vhost);
        }
    }

    private @Nullable VirtualHost vhost() {
        return context.commands().catalog().vhost(queue.vhost());
    }

    /** See {@link QueueLeader#isGateFull}. Any thread. */
    boolean isFull() {
        RingWaitLimits started = limits;
        return started != null && started.isFull();
    }

    /** The position at which an epoch begins; see {@link Barriers#positionOf}. */
    long barrierOf(long epoch) {
        return barriers.positionOf(epoch);
    }

    /** See {@link RingWaitWatch#safeEpoch()}. Any thread. */
    long settledEpoch() {
        RingWaitWatch started = watch;
        return started == null ? 0 : started.safeEpoch();
    }

    /** See {@link RingWaitWatch#millisWithoutProgress}. */
    long millisWithoutWaitProgress() {
        RingWaitWatch started = watch;
        return started == null ? 0 : started.millisWithoutProgress();
    }

    /** See {@link QueueLeader#messagesBefore}. Any thread. */
    long messagesBefore(long epoch) {
        RingWaitWatch started = watch;
        return started == null
                ? core.statistics().messages()
                : started.remainder().before(barriers.positionOf(epoch));
    }
}
