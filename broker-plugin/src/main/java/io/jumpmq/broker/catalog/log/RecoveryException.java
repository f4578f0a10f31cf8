package io.jumpmq.broker.catalog.log;

/** A stored change of the catalog cannot be applied during recovery. */
public final class RecoveryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int number;

    RecoveryException(int number, RuntimeException reason) {
        super(reason.getMessage(), reason);
        this.number = number;
    }

    /** The number of the change, counted from 1. */
    public int number() {
        return number;
    }
}
