package io.jumpmq.cli.common;

/** A broker that was asked over AMQP cannot be reached, or has refused: printed as one line, exit code 3. */
public final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RefusedException(String message) {
        super(message);
    }
}
