package io.jumpmq.cli.common;

/** The broker is unreachable over AMQP or has refused a request. It is printed as one line, with exit code 3. */
public final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RefusedException(String message) {
        super(message);
    }
}
