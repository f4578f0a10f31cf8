package io.jumpmq.broker.queue.port;

/** A leader's permission for one operator's move to take its messages. Call it on the queue's loop. */
public interface MovePermit {
    /** Whether the move may send another message. It may not once a change of the queue's leader has begun. */
    boolean isValid();

    /** Ends the move, after its messages are acknowledged or requeued. */
    void release();
}
