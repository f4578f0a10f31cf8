package io.jumpmq.broker.queue.port;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** A queue exists, but its leader does not answer. */
public class QueueUnreachableException extends AmqpException {
    private static final long serialVersionUID = 1L;

    /** @param queue the queue's description for the error message */
    public QueueUnreachableException(Object queue) {
        super(
                ReplyCode.NOT_FOUND,
                queue + " cannot be reached: its home node does not answer, or most of its replicas are down");
    }
}
