package io.jumpmq.gossip;

/** Aborts the processing of a datagram. It has no stack trace, because any sender can cause it at will. */
final class DropException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Counter reason;

    DropException(Counter reason) {
        super(reason.name(), null, false, false);
        this.reason = reason;
    }

    Counter reason() {
        return reason;
    }
}
