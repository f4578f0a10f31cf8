package io.jumpmq.session.amqp10.management;

/** A request to the management node that is answered with an error. Without a stack trace: it is an answer, not a defect. */
final class ManagementException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;

    /**
     * An error.
     *
     * @param status as HTTP has them
     */
    ManagementException(int status, String text) {
        super(text, null, false, false);
        this.status = status;
    }

    int status() {
        return status;
    }
}
