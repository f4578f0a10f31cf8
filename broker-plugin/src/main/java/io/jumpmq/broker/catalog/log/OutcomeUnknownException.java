package io.jumpmq.broker.catalog.log;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** Something was asked for, and nobody has said in time what became of it: it may be done, or be done yet. */
public final class OutcomeUnknownException extends AmqpException {
    private static final long serialVersionUID = 1L;

    OutcomeUnknownException(String why) {
        super(ReplyCode.PRECONDITION_FAILED, "outcome unknown: " + why + "; it is safe to retry");
    }
}
