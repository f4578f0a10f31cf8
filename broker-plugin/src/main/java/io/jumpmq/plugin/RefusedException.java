package io.jumpmq.plugin;

/** An exchange type refuses a client's request as invalid. The client receives the reason. */
public class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates a refusal. An AMQP client receives PRECONDITION_FAILED (406), and an HTTP client receives 400.
     *
     * @param reason names the invalid value and the rule that it violates
     */
    public RefusedException(String reason) {
        super(reason, null, false, false);
    }
}
