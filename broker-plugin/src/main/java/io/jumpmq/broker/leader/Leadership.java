package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.leader.QueueMailbox.Hold;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.WriteBehindLog;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.RunningQueue;
import io.jumpmq.metrics.DropReason;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Starts a queue's leader on this node, and ends it when it resigns, is abandoned, is deleted or shuts down. {@link
 * RunningQueue} states the contracts. Methods run on the queue's loop, unless stated otherwise.
 */
final class Leadership {
    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final long createdMillis;
    private final WriteBehindLog log;
    private final MessageQueue core;
    private final SettingsChanges settings;
    private final QueueDeletion deletion;
    private final SafetyWaits safety;
    private final RingGate gate;
    private final RetirementSlot retirement;
    private final Resumptions resumptions;
    private final LocalConsumers consumers;
    private final PendingGets gets;
    private final CreditGrants grants;
    private final QueueUpkeep upkeep;

    /** Messages up to this position may have been delivered; set when the queue resigns. */
    private long seen = Long.MAX_VALUE;

    private boolean isStarted;

    /** True from the end of its recovery until it resigns. */
    private volatile boolean isServing;

    private volatile boolean hasStartedWithMessages;

    Leadership(
            LeaderContext leader,
            WriteBehindLog log,
            MessageQueue core,
            QueueDeletion deletion,
            SafetyWaits safety,
            RingGate gate,
            RetirementSlot retirement,
            Resumptions resumptions,
            LocalConsumers consumers,
            PendingGets gets,
            CreditGrants grants,
            QueueUpkeep upkeep) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.createdMillis = loop.clockMillis();
        this.log = log;
        this.core = core;
        this.settings = new SettingsChanges(leader, log, core);
        this.deletion = deletion;
        this.safety = safety;
        this.gate = gate;
        this.retirement = retirement;
        this.resumptions = resumptions;
        this.consumers = consumers;
        this.gets = gets;
        this.grants = grants;
        this.upkeep = upkeep;
    }

    /**
     * Starts a queue without replicas, on the catalog's loop. To keep idle queues cheap, it involves the queue's loop
     * only if there is work: messages to recover, a timer to set, {@link Barriers} to restore, or an elastic queue's
     * rates to measure.
     */
    void startAlone(Recovered recovered) {
        if (Recovered.NOTHING.equals(recovered)
                && core.nextDeadline() == Long.MAX_VALUE
                && !queue.isElastic()
                && queue.epoch() == 0) {
            isStarted = true;
            isServing = true;
            resumptions.start(0);
            mailbox.openUnused();
        } else {
            context.commands().catalog().afterChanges(() -> loop.submit(found -> start(found, 0), recovered));
        }
    }

    void start(Recovered recovered, long firstPosition) {
        if (!mailbox.isClosed() && deletion.isOpen()) {
            core.publishFrom(firstPosition);
            settings.start(recovered, listed -> {
                if (!mailbox.isClosed()) {
                    core.recover(listed, loop.nowMillis(), () -> serve(firstPosition));
                }
            });
        }
    }

    private void serve(long firstPosition) {
        if (!mailbox.isClosed()) {
            hasStartedWithMessages = core.figures().ready() > 0;
            isStarted = true;
            isServing = true;
            if (queue.isElastic() && core.keys().figures().pausedKeys() > 0) {
                context.queues().pauses().recovered(loop, queue);
            }
            gate.start();
            retirement.withWatch(RetirementWatch::start);
            resumptions.start(firstPosition);
            if (settings.isBehind()) {
                mailbox.run(settings::apply);
            }
            mailbox.release(Hold.START);
            upkeep.noteActivity();
        }
    }

    long resign() {
        if (!mailbox.isClosed()) {
            isServing = false;
            log.stop();
            seen = isStarted ? Math.min(core.noteSeen(), core.nextPosition() - 1) : seen;
            consumers.moved();
            retirement.withWatch(RetirementWatch::stop);
            gets.turnAway();
            grants.grantAll();
            resumptions.refuse(new QueueReply.NotLeader<>());
            mailbox.close();
        }
        return seen;
    }

    void abandon() {
        resign();
        core.abandon();
        release();
    }

    /** Drops the messages and consumers of a queue that the catalog has deleted. */
    void deleted() {
        mailbox.finishSettlements();
        retirement.withWatch(RetirementWatch::stop);
        long dropped = core.delete();
        if (queue.isDeleted()) {
            context.counters().drops().count(DropReason.QUEUE_DELETED, queue, dropped);
        }
        release();
        consumers.clear();
        resumptions.refuse(new QueueReply.Unreachable<>());
        deletion.deleted();
        gets.answer();
    }

    private void release() {
        safety.abandon();
        grants.grantAll();
        upkeep.close();
    }

    /**
     * Prepares the log for the node's shutdown, and answers with the position up to which messages may have been
     * delivered.
     */
    void stop(CompletableFuture<Long> answer) {
        mailbox.finishSettlements();
        if (!isStarted || mailbox.isClosed()) {
            answer.complete(seen);
            return;
        }
        log.stop();
        long kept = queue.isRecoverable() ? core.figures().persistent() : 0;
        context.counters()
                .drops()
                .count(DropReason.SHUTDOWN, queue, core.statistics().messages() - kept);
        answer.complete(core.noteSeen());
    }

    // Any thread may call these.

    long unusedSinceMillis() {
        return Math.max(createdMillis, core.unusedSinceMillis()); // The core is created at the time 0.
    }

    boolean hasUnusedBacklogSinceStart() {
        return hasStartedWithMessages && core.unusedSinceMillis() == 0;
    }

    OptionalLong pausedKeys() {
        boolean wasServing = isServing;
        long count = core.keys().figures().pausedKeys();
        return wasServing && isServing ? OptionalLong.of(count) : OptionalLong.empty();
    }
}
