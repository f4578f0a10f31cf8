package io.jumpmq.broker.catalog.log;

import io.jumpmq.value.AmqpException;

/** The command at this index of a batch was refused, and nothing has changed. */
public final class RefusedCommandException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int index;
    private final AmqpException reason;

    public RefusedCommandException(int index, AmqpException reason) {
        super(reason.getMessage(), reason, false, false);
        this.index = index;
        this.reason = reason;
    }

    public int index() {
        return index;
    }

    public AmqpException reason() {
        return reason;
    }
}
