package io.jumpmq.amqp;

/**
 * An error that a custom exchange type, written for the deprecated plugin interface, throws to the client. The broker
 * itself never throws it.
 *
 * @deprecated throw {@link io.jumpmq.plugin.RefusedException}; catch {@link io.jumpmq.value.AmqpException}
 */
@Deprecated
public class AmqpException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ReplyCode reply;

    public AmqpException(ReplyCode reply, String text) {
        super(text, null, false, false);
        this.reply = reply;
    }

    public ReplyCode reply() {
        return reply;
    }

    public String replyText() {
        return reply.text(String.valueOf(getMessage()));
    }
}
