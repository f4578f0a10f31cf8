package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.MessageQueue;

/** Keeps one timer for a queue's next deadline. It runs on the queue's loop. */
final class DeadlineTimer {
    private static final long NEVER = Long.MAX_VALUE;

    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;

    private Timer timer = Timer.NONE;
    private long dueMillis = NEVER;

    DeadlineTimer(Loop loop, QueueMailbox mailbox, MessageQueue core) {
        this.loop = loop;
        this.mailbox = mailbox;
        this.core = core;
    }

    /**
     * Reschedules the timer if the queue's deadline has become earlier. A later deadline is only picked up when the
     * timer fires, since every message may postpone it.
     */
    void update() {
        long deadline = core.nextDeadline();
        if (deadline < dueMillis) {
            dueMillis = deadline;
            long now = loop.nowMillis();
            timer.cancel();
            timer = mailbox.schedule(this::fire, deadline > now ? deadline - now : 0);
        }
    }

    private void fire() {
        dueMillis = NEVER;
        core.tick(loop.nowMillis());
    }
}
