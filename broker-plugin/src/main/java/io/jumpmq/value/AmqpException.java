package io.jumpmq.value;

/**
 * An error that the broker reports by closing a channel or a connection. It has no stack trace, because it is a reply
 * to the client and not a bug.
 */
@PublicApi
public class AmqpException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ReplyCode reply;

    /**
     * Creates an error.
     *
     * @param text names the object and the violated rule, without the reply code's name
     */
    public AmqpException(ReplyCode reply, String text) {
        super(text, null, false, false);
        this.reply = reply;
    }

    public ReplyCode reply() {
        return reply;
    }

    /** The reply text that the client receives. */
    public String replyText() {
        return reply.text(String.valueOf(getMessage()));
    }
}
