package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** A command required a ring to have a certain epoch, but the ring has another. */
public final class StaleEpochException extends AmqpException {
    private static final long serialVersionUID = 1L;

    /** Recreates the exception from the text that another node has reported. */
    public StaleEpochException(String text) {
        super(ReplyCode.PRECONDITION_FAILED, text);
    }

    StaleEpochException(ExchangeRecord exchange, long wanted, long epoch) {
        super(
                ReplyCode.PRECONDITION_FAILED,
                "the ring of " + exchange + " is at epoch " + epoch + ", not " + wanted
                        + ": it was changed after you read it; read it again and retry");
    }
}
