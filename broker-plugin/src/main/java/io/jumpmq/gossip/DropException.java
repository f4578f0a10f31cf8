package io.jumpmq.gossip;

/** Ends the processing of a datagram. It has no stack trace, since strangers can cause it at will. */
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
