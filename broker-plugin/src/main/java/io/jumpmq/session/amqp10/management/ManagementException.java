package io.jumpmq.session.amqp10.management;

/** An error response of the management node. It has no stack trace, because it is not an internal error. */
final class ManagementException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;

    /**
     * Creates an error response.
     *
     * @param status an HTTP status code
     */
    ManagementException(int status, String text) {
        super(text, null, false, false);
        this.status = status;
    }

    int status() {
        return status;
    }
}
