package io.jumpmq.broker.catalog.log;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** Nothing can be agreed on now. Whoever asks again later may be lucky; what its connection publishes and consumes goes on. */
public final class NoQuorumException extends AmqpException {
    private static final long serialVersionUID = 1L;

    /** With the reason why nothing can be agreed on. */
    public NoQuorumException(String why) {
        super(ReplyCode.PRECONDITION_FAILED, "cluster metadata cannot be changed now: " + why + "; try again later");
    }
}
