package io.jumpmq.broker.runtime;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;

/** Has a queue do what is due at its deadlines. On the queue's loop. */
final class QueueAlarm {
    private static final long NEVER = Long.MAX_VALUE;

    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;

    /** When the earliest timer fires. Timers cannot be cancelled, so later ones may be set too. */
    private long earliestMillis = NEVER;

    QueueAlarm(Loop loop, QueueMailbox mailbox, MessageQueue core) {
        this.loop = loop;
        this.mailbox = mailbox;
        this.core = core;
    }

    /** Sets a timer for the queue's next deadline, unless an earlier one is set. */
    void update() {
        long deadline = core.nextDeadline();
        if (deadline < earliestMillis) {
            earliestMillis = deadline;
            long now = loop.nowMillis();
            loop.schedule(() -> mailbox.run(() -> fire(deadline)), deadline > now ? deadline - now : 0);
        }
    }

    private void fire(long dueMillis) {
        if (dueMillis == earliestMillis) { // If an overtaken timer set another, their number would grow.
            earliestMillis = NEVER;
        }
        core.tick(loop.nowMillis());
    }
}
