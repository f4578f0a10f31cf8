package io.jumpmq.value;

/** Thrown when a limit that an operator has configured is reached. */
public class LimitException extends AmqpException {
    private static final long serialVersionUID = 1L;

    public LimitException(ReplyCode reply, String text) {
        super(reply, text);
    }
}
