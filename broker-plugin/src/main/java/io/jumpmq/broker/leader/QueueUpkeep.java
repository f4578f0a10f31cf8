package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.runtime.QueueActivity;
import io.jumpmq.broker.runtime.QueueRegistry;

/**
 * Follows up on each piece of a queue's work: it serves whatever waits for the queue's state to change, and updates the
 * queue's memory, timer and activity. It runs on the queue's loop.
 */
final class QueueUpkeep {
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final QueueRegistry queues;
    private final DeadlineTimer timer;
    private final long storeId;
    private final MessageQueue core;
    private final QueueMemory memory;
    private final RetirementSlot retirement;
    private final PendingGets gets;
    private final CreditGrants grants;
    private final LocalPublishes publishes;
    private final TenantPauses pauses;

    private long activityEntry = QueueActivity.NO_ENTRY;

    QueueUpkeep(
            LeaderContext leader,
            long storeId,
            MessageQueue core,
            QueueMemory memory,
            RetirementSlot retirement,
            PendingGets gets,
            CreditGrants grants,
            LocalPublishes publishes,
            TenantPauses pauses) {
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.queues = leader.node().queues();
        this.timer = new DeadlineTimer(leader.loop(), mailbox, core);
        this.storeId = storeId;
        this.core = core;
        this.memory = memory;
        this.retirement = retirement;
        this.gets = gets;
        this.grants = grants;
        this.publishes = publishes;
        this.pauses = pauses;
    }

    void afterWork() {
        if (mailbox.isOpen()) {
            long offsetMillis = queues.clockOffsetMillis(loop);
            pauses.update(offsetMillis);
            core.followClock(offsetMillis, loop.nowMillis());
            retirement.update();
            gets.answer();
            if (core.suppliesShovels()) {
                core.supplyShovels(loop.nowMillis());
            }
            grants.update();
            publishes.update();
        }
        memory.update(core);
        timer.update();
        noteActivity();
    }

    /**
     * Records in {@link QueueActivity} that the queue has worked. It must be called after every change of the queue's
     * statistics; work that passes through the mailbox calls it automatically.
     */
    void noteActivity() {
        activityEntry = queues.activity().note(storeId, activityEntry);
    }

    /** Returns the memory of a queue that was deleted or abandoned to the node. */
    void close() {
        memory.update(core);
        memory.close();
        noteActivity();
    }
}
