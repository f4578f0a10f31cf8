package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.metrics.QueueEvent;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Drains a queue from a ring (its {@link Retirement}) on the queue's leader, by moving its messages to the ring's other
 * queues. Meanwhile the ring still routes the queue's keys through it, which is called the <i>detour</i>. The catalog
 * holds the phase, so another leader can continue. It runs on the queue's loop. Reasons: {@code
 * docs/decisions/0022-retirement.md}.
 *
 * <pre>
 * MOVING    -> CLOSING     few messages are left. The queue starts a new epoch, and refuses publishes on the detour
 * CLOSING   -> MOVING      those messages have not moved in time, so publishers may use the detour again
 * CLOSING   -> FINISHING   those messages have moved, and the detour ends
 * FINISHING -> (ended)     the messages that were still in flight to the queue have moved too
 * </pre>
 */
final class RetirementWatch {
    private static final long POLL_MILLIS = 100;
    private static final long CLOSING_POLL_MILLIS = 2;

    /**
     * How long to allow for publishes with an outdated route to arrive after a phase has begun. It is slightly longer
     * than a catalog change waits, by default, for all nodes to apply it.
     */
    private static final long SETTLE_MILLIS = 1_000;

    /** The longest time for which the CLOSING phase holds publishers back. */
    private static final long CLOSING_MILLIS = 2_000;

    private static final long STALL_MILLIS = 1_000;
    private static final long WARNING_MILLIS = 10_000;
    private static final long NO_MARK = Long.MAX_VALUE;

    private enum Phase {
        MOVING,
        CLOSING,
        FINISHING
    }

    private final LeaderContext leader;
    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final VirtualHost vhost;
    private final MessageQueue core;
    private final RingGate gate;
    private final SafetyWaits safety;
    private final CreditGrants grants;
    private final Forwarder forwarder;

    private volatile @Nullable RetirementProgress progress;
    private Timer timer = Timer.NONE;

    // The catalog's retirement at the last poll, its phase, and when that phase began.
    private @Nullable Retirement retirement;
    private Phase phase = Phase.MOVING;
    private long phaseMillis;

    /** The running move; null until messages may move. Consumers are paused exactly while it exists. */
    private @Nullable BacklogMove move;

    /** The current phase ends once all messages below this position have moved. */
    private long mark = NO_MARK;

    private boolean isProposing;
    private @Nullable Command lastAccepted;
    private long retryMillis;
    private long movedAtPoll;
    private long movedSinceLastPoll;
    private long progressMillis;
    private boolean hasWarned;
    private boolean defersBind;

    /** Why the catalog refused the last command; null if it did not. */
    private @Nullable String refusal;

    /**
     * Limits the backlog during the move: publishers get credit only while the backlog is at most this value minus half
     * the number of moved messages. So they can add one message for every two that are moved.
     */
    private long allowance;

    RetirementWatch(
            LeaderContext leader,
            VirtualHost vhost,
            MessageQueue core,
            RingGate gate,
            SafetyWaits safety,
            CreditGrants grants,
            Forwarder forwarder) {
        this.leader = leader;
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.vhost = vhost;
        this.core = core;
        this.gate = gate;
        this.safety = safety;
        this.grants = grants;
        this.forwarder = forwarder;
    }

    /**
     * The retirement's progress; null unless the queue is retiring. Any thread may call it, and the result may be
     * slightly stale.
     */
    @Nullable RetirementProgress progress() {
        return progress;
    }

    /**
     * Called when a new leader starts on a retiring queue. It pauses the consumers and starts polling. The previous
     * leader may already have moved some messages to other queues, and this queue's consumers must not process later
     * messages of the same keys before those.
     */
    void start() {
        core.pauseConsumers(true, loop.nowMillis());
        leader.mailbox().run(this::poll);
    }

    /** Cancels the move, because the leader has resigned, the queue is deleted or the retirement has ended. */
    void stop() {
        if (move != null) {
            move.cancel();
        }
    }

    /**
     * Moves more messages, proposes the CLOSING phase when few are left, and throttles publishers. It is called after
     * each piece of the queue's work.
     */
    void update() {
        if (move != null) {
            move.fetch();
            if (phase == Phase.MOVING && retirement != null && mayClose()) {
                propose(new Command.RaiseQueueEpoch(queue.vhost(), queue.name(), queue.id(), retirement.epoch() + 1));
            }
        }
        grants.throttle(move != null && retirement != null && throttles(move));
    }

    /**
     * Applies the retirement's current state in the catalog, and schedules the next poll while the queue is retiring.
     */
    void poll() {
        timer.cancel();
        Retirement stored = vhost.retirements().of(queue);
        Retirement current = stored == null ? null : stored.withoutBinds();
        if (!Objects.equals(current, retirement) || (current != null && phaseOf(current) != phase)) {
            enter(current);
        }
        noteBinds(stored);
        if (move != null && move.hasEnded()) {
            move = null;
        }
        if (current != null && move == null) {
            begin(current);
        }
        core.pauseConsumers(move != null, loop.nowMillis());
        if (current != null) {
            core.touch(loop.nowMillis()); // x-expires must not delete the backlog.
            measure(current);
            advance(current);
        }
        if (current != null || move != null) {
            boolean isUrgent = current != null && phase == Phase.CLOSING;
            timer = leader.mailbox().schedule(this::poll, isUrgent ? CLOSING_POLL_MILLIS : POLL_MILLIS);
        }
    }

    /**
     * Reports that an application has bound this queue to the ring again, and that the binding must wait until the
     * retirement ends. If the move is stalled, the warning about that is repeated, because the application is now
     * affected too.
     */
    private void noteBinds(@Nullable Retirement stored) {
        if (stored != null && !stored.binds().isEmpty() && !defersBind) {
            report(new QueueEvent.BindDeferred(stored.exchange()));
            hasWarned = false;
        }
        defersBind = stored != null && !stored.binds().isEmpty();
    }

    private Phase phaseOf(Retirement current) {
        if (!current.hasDetour()) {
            return Phase.FINISHING;
        }
        return queue.epoch() > current.epoch() ? Phase.CLOSING : Phase.MOVING;
    }

    private void enter(@Nullable Retirement next) {
        Retirement last = retirement;
        boolean isSame = last != null
                && next != null
                && last.exchange().equals(next.exchange())
                && last.ringEpoch() == next.ringEpoch();
        if (last != null && !isSame) {
            report(new QueueEvent.RetirementEnded(
                    last.exchange(), move == null ? 0 : move.moved(), left(), last.hasDetour()));
            progress = null;
            stop();
        }
        if (next != null && !isSame) {
            report(new QueueEvent.Retiring(next.exchange(), left()));
            progressMillis = loop.nowMillis();
        }
        retirement = next;
        lastAccepted = null;
        refusal = null;
        phase = next == null ? Phase.MOVING : phaseOf(next);
        phaseMillis = loop.nowMillis();
        mark = NO_MARK;
    }

    /**
     * Starts to move the messages, unless other queues still wait for some of them because of an earlier change of an
     * ordered ring. Moving those would put them behind newer messages of their keys, so this queue's consumers must
     * process them first. If it has no consumers, this method records in the catalog that ordering was lost, and then
     * moves the messages anyway.
     */
    private void begin(Retirement current) {
        ExchangeRecord exchange = vhost.exchange(current.exchange());
        List<RingWait> waits = vhost.ringWaits().awaitedOf(queue.id()).stream()
                .filter(wait -> gate.barrierOf(wait.epoch()) > core.oldestPosition())
                .toList();
        boolean mayBeSettled = core.stat().consumers() > 0 || core.ready() == 0;
        if (exchange == null
                || !(exchange.router() instanceof ConsistentHashRouter ring)
                || (!waits.isEmpty() && mayBeSettled)) {
            return;
        } else if (waits.isEmpty() || lastAccepted instanceof Command.RecordLostOrder) {
            move = new BacklogMove(leader, core, forwarder, vhost, ring);
            movedAtPoll = 0;
            allowance = left();
        } else if (mayPropose()) {
            propose(new Command.RecordLostOrder(queue.vhost(), waits, LostOrder.Cause.MOVED));
        }
    }

    private long left() {
        return (long) core.ready() + core.unacknowledged();
    }

    private void measure(Retirement current) {
        long moved = move == null ? 0 : move.moved();
        long stalledMillis = loop.nowMillis() - progressMillis;
        movedSinceLastPoll = moved - movedAtPoll;
        movedAtPoll = moved;
        if (movedSinceLastPoll > 0 || (left() == 0 && !awaitsEarlierChange() && refusal == null)) {
            progressMillis = loop.nowMillis();
            stalledMillis = 0;
            hasWarned = false;
        }
        String obstacle = stalledMillis < STALL_MILLIS ? null : obstacle();
        if (obstacle != null) {
            allowance = left() + moved / 2; // While nothing moves, publishers are not throttled.
        }
        if (obstacle != null && stalledMillis >= WARNING_MILLIS && !hasWarned) {
            hasWarned = true;
            report(new QueueEvent.RetirementStalled(current.exchange(), obstacle, defersBind));
        }
        progress = new RetirementProgress(moved, left(), obstacle);
    }

    private String obstacle() {
        String ofMove = move == null ? null : move.obstacle();
        if (ofMove != null) {
            return ofMove;
        } else if (refusal != null) {
            return "its next step was refused: " + refusal;
        } else if (move == null || awaitsEarlierChange()) {
            return "an earlier change of the ordered ring has not finished";
        } else if (hasParkedMessages()) {
            return "keys are paused, or wait for a retry";
        }
        return "the next message cannot be loaded";
    }

    /** Whether this queue is held by a ring wait, so that another queue may still have older messages of its keys. */
    private boolean awaitsEarlierChange() {
        return !vhost.ringWaits().awaitedBy(queue.id()).isEmpty();
    }

    /**
     * Whether publishers must be throttled. They may add half as many messages as are moved, so that the backlog
     * shrinks however fast they are.
     */
    private boolean throttles(BacklogMove running) {
        return switch (phase) {
            case MOVING ->
                (isProposing && !context.commands().isCutOff())
                        || (loop.nowMillis() - progressMillis < STALL_MILLIS
                                && left() > Math.max(0, allowance - running.moved() / 2));
            case CLOSING -> loop.nowMillis() - phaseMillis < CLOSING_MILLIS;
            case FINISHING -> false;
        };
    }

    /** Whether to propose the CLOSING phase: the remaining messages should move within one poll interval. */
    private boolean mayClose() {
        return mayPropose()
                && left() <= movedSinceLastPoll
                && loop.nowMillis() - phaseMillis >= SETTLE_MILLIS
                && !awaitsEarlierChange()
                && !context.commands().isCutOff()
                && !hasParkedMessages();
    }

    private boolean hasParkedMessages() {
        StuckFigures stuck = core.keys().figures();
        return stuck.parkedMessages() > 0 || stuck.heldBuckets() > 0;
    }

    private void advance(Retirement current) {
        if (move != null) {
            move.retry();
        }
        long phaseAge = loop.nowMillis() - phaseMillis;
        if (phase == Phase.CLOSING) {
            mark = awaitsEarlierChange() ? NO_MARK : gate.barrierOf(current.epoch() + 1);
        } else if (phase == Phase.FINISHING && mark == NO_MARK && phaseAge >= SETTLE_MILLIS) {
            mark = core.nextPosition();
        }
        if (!mayPropose()) {
            return;
        } else if (mark != NO_MARK && core.oldestPosition() >= mark) {
            // Wait until the log is safe. Before that, a failover could bring back a moved message, or lose the record
            // of the position at which the queue began to refuse publishes on the detour.
            isProposing = true;
            safety.add(() -> propose(new Command.AdvanceRetirement(queue.vhost(), current, false)), () -> {});
        } else if (phase == Phase.CLOSING && phaseAge >= CLOSING_MILLIS) {
            propose(new Command.AdvanceRetirement(queue.vhost(), current, /* reopens= */ true));
        }
    }

    /** Submits a command to the catalog. If it fails, a later poll repeats it. */
    private void propose(Command command) {
        isProposing = true;
        context.commands().submit(loop, command, "", false, outcome -> {
            isProposing = false;
            refusal = outcome instanceof CatalogLog.Outcome.Refused refused
                    ? refused.reason().getMessage()
                    : null;
            lastAccepted = outcome.changes().isEmpty() ? null : command;
            retryMillis = outcome.changes().isEmpty() ? loop.nowMillis() + SETTLE_MILLIS : 0;
            leader.mailbox().run(this::poll);
        });
    }

    private boolean mayPropose() {
        return !isProposing && loop.nowMillis() >= retryMillis;
    }

    private void report(QueueEvent event) {
        context.queues().report(queue, event);
    }
}
