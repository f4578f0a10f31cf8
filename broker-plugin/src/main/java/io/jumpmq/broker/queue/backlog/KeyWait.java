package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The wait of the keys that one ring change has moved to this queue from one other queue. */
public final class KeyWait {
    /** A queue's unfinished waits. */
    public interface Finder {
        Finder NONE = (message, position) -> null;

        /**
         * The oldest wait that holds back a message at this position; null if none does. While a wait holds back a
         * message, some wait must hold back each later message of its key.
         */
        @Nullable KeyWait find(Message message, long position);
    }

    private final long barrier;
    private final Predicate<Message> hasMoved;
    private boolean hasHeld;
    private long earliestExpiryMillis = QueueEntry.NEVER;

    /**
     * Creates a wait that has not held a message yet.
     *
     * @param barrier the position of the first message from after the change
     * @param hasMoved whether a message has one of the keys
     */
    public KeyWait(long barrier, Predicate<Message> hasMoved) {
        this.barrier = barrier;
        this.hasMoved = hasMoved;
    }

    public long barrier() {
        return barrier;
    }

    Predicate<Message> hasMoved() {
        return hasMoved;
    }

    void held(QueueEntry entry) {
        hasHeld = true;
        earliestExpiryMillis = Math.min(earliestExpiryMillis, entry.expiresAtMillis());
    }

    /** Whether it has held back any message. */
    public boolean hasHeld() {
        return hasHeld;
    }

    /** When the first of the messages that it has held back would have expired; {@link QueueEntry#NEVER} if none would. */
    public long earliestExpiryMillis() {
        return earliestExpiryMillis;
    }
}
