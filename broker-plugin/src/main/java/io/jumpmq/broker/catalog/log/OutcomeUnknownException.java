package io.jumpmq.broker.catalog.log;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** A request got no result in time. It may have taken effect, or may still do so. */
public final class OutcomeUnknownException extends AmqpException {
    private static final long serialVersionUID = 1L;

    public OutcomeUnknownException(String why) {
        super(ReplyCode.PRECONDITION_FAILED, "outcome unknown: " + why + "; it is safe to retry");
    }
}
