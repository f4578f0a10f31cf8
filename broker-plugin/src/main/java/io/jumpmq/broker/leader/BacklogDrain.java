package io.jumpmq.broker.leader;

import org.jspecify.annotations.Nullable;

/** A way in which a retiring queue's messages leave it. It runs on the queue's loop. */
sealed interface BacklogDrain permits BacklogMove, BacklogRelay {
    /** Takes more messages from the queue, if it can. Call it after each piece of the queue's work. */
    void fetch();

    /** Sends failed or blocked messages again. Call it periodically. */
    void retry();

    /** Sends no more messages. Those that have not left return to their places. */
    void cancel();

    /**
     * Drops the messages that it holds, and returns their number. That leaves out the messages in flight, which are
     * dropped only if they come back.
     */
    int purge();

    /** Whether it has stopped, and holds no message. */
    boolean hasEnded();

    /** How many messages have left the queue. */
    long moved();

    /** Why the next message cannot leave; null if it does not know. */
    @Nullable String obstacle();
}
