package io.jumpmq.broker.queue.port;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** A queue exists, but its leader does not answer. */
public class QueueUnreachableException extends AmqpException {
    private static final long serialVersionUID = 1L;

    private static final String CAUSE = "its home node does not answer, or most of its replicas are down";

    private final boolean isInDoubt;

    /** @param queue the queue's description for the error message */
    public QueueUnreachableException(Object queue) {
        this(ReplyCode.NOT_FOUND, queue + " cannot be reached: " + CAUSE, false);
    }

    private QueueUnreachableException(ReplyCode reply, String text, boolean isInDoubt) {
        super(reply, text);
        this.isInDoubt = isInDoubt;
    }

    /**
     * The error for a request to change a queue. Its reply code is not NOT_FOUND, from which a client would conclude
     * that the queue and its messages are gone.
     *
     * @param change what the request does to the queue, such as "deleted"
     * @param isInDoubt whether the request may have reached the queue
     */
    public static QueueUnreachableException ofChange(Object queue, String change, boolean isInDoubt) {
        String text = isInDoubt
                ? "outcome unknown: " + queue + " may have been " + change + ", but now cannot be reached: " + CAUSE
                : queue + " was not " + change + ", because it cannot be reached: " + CAUSE + "; try again later";
        return new QueueUnreachableException(ReplyCode.PRECONDITION_FAILED, text, isInDoubt);
    }

    /** Whether the request may have changed the queue. */
    public boolean isInDoubt() {
        return isInDoubt;
    }
}
