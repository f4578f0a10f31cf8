package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** A ring was to be changed only at a certain epoch, and has another. */
public final class StaleEpochException extends AmqpException {
    private static final long serialVersionUID = 1L;

    /** With the text of one that another process has thrown. */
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
