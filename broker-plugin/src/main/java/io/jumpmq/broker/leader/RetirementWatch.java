package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.TenantListing;
import io.jumpmq.broker.runtime.QueueContext;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Takes a queue's {@link Retirement} through its phases on the queue's leader, while its {@link RetiringBacklog} leaves
 * for the ring's other queues. Meanwhile the ring still routes the queue's keys through it, which is called the
 * <i>detour</i>. The catalog holds the phase, so another leader can continue. It runs on the queue's loop. Reasons:
 * {@code docs/decisions/0022-retirement.md}.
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
    private final RetiringBacklog backlog;
    private final RetirementReporter reporter;

    private RetirementPace pace;
    private Timer timer = Timer.NONE;

    // The catalog's retirement at the last poll, its phase, and when that phase began.
    private @Nullable Retirement retirement;
    private Phase phase = Phase.MOVING;
    private long phaseMillis;

    /** The current phase ends once all messages below this position have moved. */
    private long mark = NO_MARK;

    private boolean isProposing;
    private long retryMillis;

    /** Why the catalog refused the last command; null if it did not. */
    private @Nullable String refusal;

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
        this.backlog = new RetiringBacklog(leader, vhost, core, gate, forwarder);
        this.reporter = new RetirementReporter(leader);
        this.pace = new RetirementPace(0, loop.nowMillis());
    }

    /**
     * The retirement's progress; null unless the queue is retiring. Any thread may call it, and the result may be
     * slightly stale.
     */
    @Nullable RetirementProgress progress() {
        return reporter.progress();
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
        backlog.cancel();
    }

    /** See {@link BacklogDrain#purge}. */
    int purge() {
        return backlog.purge();
    }

    /**
     * Moves more messages, proposes the CLOSING phase when few are left, and throttles publishers. It is called after
     * each piece of the queue's work.
     */
    void update() {
        backlog.fetch();
        if (phase == Phase.MOVING && retirement != null && mayClose()) {
            propose(new Command.RaiseQueueEpoch(queue.vhost(), queue.name(), queue.id(), retirement.epoch() + 1));
        }
        grants.throttle(retirement != null && backlog.isMoving() && !core.isPaused() && throttles());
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
        boolean wasMoving = backlog.isMoving();
        backlog.follow(current);
        if (stored != null) {
            core.touch(loop.nowMillis()); // x-expires must not delete the backlog.
            measure(stored, wasMoving);
            advance(stored.withoutBinds());
        }
        if (current != null || backlog.isDraining()) {
            boolean isUrgent = current != null && phase == Phase.CLOSING;
            timer = leader.mailbox().schedule(this::poll, isUrgent ? CLOSING_POLL_MILLIS : POLL_MILLIS);
        }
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
            reporter.ended(last, backlog.moved(), backlog.size());
            stop();
        }
        if (next != null && !isSame) {
            backlog.resetCount();
            pace = new RetirementPace(backlog.size(), loop.nowMillis());
            reporter.begun(next, backlog.size());
        }
        retirement = next;
        refusal = null;
        phase = next == null ? Phase.MOVING : phaseOf(next);
        phaseMillis = loop.nowMillis();
        mark = NO_MARK;
    }

    private void measure(Retirement stored, boolean wasMoving) {
        long now = loop.nowMillis();
        long left = backlog.size();
        pace.measure(backlog.moved(), left, left == 0 && !awaitsEarlierChange() && refusal == null, now);
        if (!wasMoving || core.isPaused()) {
            pace.allowBacklog(left); // Publishers are throttled only during a move.
        }
        long stalledMillis = Math.max(pace.millisWithoutProgress(now), gate.millisWithoutWaitProgress());
        String obstacle = stalledMillis >= RetirementPace.STALL_MILLIS ? obstacle(now) : null;
        reporter.update(
                stored,
                new RetirementProgress(
                        backlog.moved(),
                        left,
                        obstacle,
                        stalledMillis,
                        core.settings().expectedWaitMillis()));
    }

    private String obstacle(long now) {
        String ofBacklog = backlog.obstacle();
        if (refusal != null) {
            return "its next step was refused: " + refusal;
        } else if (core.isPaused()) {
            return "an operator has paused the queue; resume it";
        } else if (!pace.isStalled(now)) { // Only newer messages leave, and they do not end the wait.
            return "other queues wait for its older messages, and none of them is being settled;"
                    + " look for a consumer that hangs, or a key that keeps failing";
        } else if (ofBacklog != null) {
            return ofBacklog;
        } else if (awaitsEarlierChange()) {
            return "an earlier change of the ordered ring has not finished";
        } else if (hasParkedMessages()) {
            return "keys are paused or postponed, or wait for a retry";
        } else if (core.requests().hasBackOff(now)) {
            return "a consumer has asked to back off; wait for that, or resume the queue";
        } else if (hasPausedTenant()) {
            return "an operator has paused a tenant; resume it";
        }
        return "the next message cannot be loaded";
    }

    /** Whether this queue is held by a ring wait, so that another queue may still have older messages of its keys. */
    private boolean awaitsEarlierChange() {
        return !vhost.ringWaits().awaitedBy(queue.id()).isEmpty();
    }

    /** Whether publishers must wait for credit. */
    private boolean throttles() {
        return switch (phase) {
            case MOVING ->
                (isProposing && !context.commands().isCutOff())
                        || pace.isOutrun(backlog.moved(), backlog.size(), loop.nowMillis());
            case CLOSING -> loop.nowMillis() - phaseMillis < CLOSING_MILLIS;
            case FINISHING -> false;
        };
    }

    /** Whether to propose the CLOSING phase: the remaining messages should move within one poll interval. */
    private boolean mayClose() {
        return mayPropose()
                && backlog.size() <= pace.movedRecently()
                && loop.nowMillis() - phaseMillis >= SETTLE_MILLIS
                && !awaitsEarlierChange()
                && !context.commands().isCutOff()
                && !hasParkedMessages();
    }

    private boolean hasParkedMessages() {
        StuckFigures stuck = core.keys().figures();
        return stuck.parkedMessages() > 0 || stuck.heldBuckets() > 0;
    }

    private boolean hasPausedTenant() {
        TenantListing tenants = core.statistics().tenants(0, List.of(), loop.nowMillis());
        TenantFigures.Backlog largest =
                tenants == null ? null : tenants.figures().limited();
        return largest != null && largest.hold() == TenantFigures.Hold.PAUSE;
    }

    private void advance(Retirement current) {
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
            retryMillis = outcome.changes().isEmpty() ? loop.nowMillis() + SETTLE_MILLIS : 0;
            leader.mailbox().run(this::poll);
        });
    }

    private boolean mayPropose() {
        return !isProposing && loop.nowMillis() >= retryMillis;
    }
}
