package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.RingWaits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.runtime.QueueContext;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a queue's messages in order while an ordered ring moves keys to or from it. The catalog raises the queue's
 * epoch with each such change. This class records the position at which each epoch begins (its {@linkplain Barriers
 * barrier}), refuses publishes that were routed in older epochs, and keeps the queue's gate at the first barrier with
 * an unfinished {@link RingWait}. It runs on the queue's loop. Reasons: {@code docs/decisions/0021-ordered-rings.md}.
 */
final class RingGate {
    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final SafetyWaits safety;
    private final Barriers barriers = new Barriers();
    private final Gate gate;

    /** Whether the gate has moved since it was last stored in the log. */
    private boolean hasMoved;

    /** Ends the ring waits of other queues that wait for this one; null until the queue has its first barrier. */
    private volatile @Nullable RingWaitWatch watch;

    RingGate(LeaderContext leader, MessageQueue core, SafetyWaits safety) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
        this.safety = safety;
        this.gate = core.gate();
    }

    /** Restores the barriers and the gate from the log, before the queue delivers anything. */
    void start() {
        barriers.restore(core.states().get(StateSlot.BARRIERS));
        byte[] stored = core.states().get(StateSlot.GATE);
        gate.restore(stored, barriers.positionOf(firstClosedEpoch()), loop.nowMillis());
        hasMoved = stored.length == 0 ? gate.isClosed() : !Arrays.equals(stored, gate.encode());
        mailbox.run(this::follow);
    }

    /**
     * Whether a publish must be refused because it was routed before the latest ring change that this queue knows. If
     * its route has a newer epoch than the queue knows, a barrier is added for that epoch.
     */
    boolean refuses(RouteVersion route) {
        if (route.epoch() != RouteVersion.CURRENT && route.epoch() > barriers.lastEpoch()) {
            addBarrier(route.epoch());
            follow();
        }
        return route.epoch() < barriers.lastEpoch();
    }

    /** Updates the barriers and the gate from the catalog. */
    void follow() {
        long known = queue.epoch();
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        if (vhost == null || queue.isDeleted() || Math.max(known, barriers.lastEpoch()) == 0) {
            return;
        } else if (known > barriers.lastEpoch()) {
            addBarrier(known);
        }
        moveGate();
        long awaited = vhost.ringWaits().firstAwaitedBy(queue.id());
        assert gate.position() <= barriers.positionOf(awaited) : "the gate has passed the awaited epoch " + awaited;
        if (awaited != Long.MAX_VALUE) {
            context.queues().probes().watch(loop, queue);
        }
        RingWaitWatch started = watch;
        if (started == null) {
            started =
                    new RingWaitWatch(new LeaderContext(context, queue, loop, mailbox), vhost, core, safety, barriers);
            watch = started;
        }
        started.restart();
    }

    private void addBarrier(long epoch) {
        long firstClosed = firstClosedEpoch();
        RingWait first = ringWaits().firstOf(queue.id());
        barriers.removeBefore(first == null ? firstClosed : Math.min(firstClosed, first.epoch()));
        barriers.add(epoch, core.nextPosition());
        core.states().save(StateSlot.BARRIERS, barriers.encode());
    }

    private void moveGate() {
        long before = gate.position();
        long next = barriers.positionOf(firstClosedEpoch());
        if (next != before) {
            gate.moveTo(next, core.oldestPosition(), loop.nowMillis());
            hasMoved = true;
        }
        if (hasMoved) {
            hasMoved = false;
            core.states().save(StateSlot.GATE, gate.encode());
        }
        if (next > before) {
            core.tick(loop.nowMillis());
        }
    }

    /**
     * The first epoch whose messages the gate must hold back. That includes any epoch that this node's catalog does not
     * know yet, since it may have ring waits too.
     */
    private long firstClosedEpoch() {
        long unknown = queue.epoch() + 1;
        return Math.min(unknown, ringWaits().firstAwaitedBy(queue.id()));
    }

    private RingWaits ringWaits() {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        return vhost == null ? new RingWaits() : vhost.ringWaits();
    }

    /** The position at which an epoch begins; see {@link Barriers#positionOf}. */
    long barrierOf(long epoch) {
        return barriers.positionOf(epoch);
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
