package io.jumpmq.amqp;

/**
 * The reply code of an {@link AmqpException}, for exchange types that use the deprecated plugin interface.
 *
 * @deprecated use {@link io.jumpmq.value.ReplyCode}
 */
@Deprecated
public enum ReplyCode {
    REPLY_SUCCESS,
    CONTENT_TOO_LARGE,
    NO_ROUTE,
    NO_CONSUMERS,
    CONNECTION_FORCED,
    INVALID_PATH,
    ACCESS_REFUSED,
    NOT_FOUND,
    RESOURCE_LOCKED,
    PRECONDITION_FAILED,
    FRAME_ERROR,
    SYNTAX_ERROR,
    COMMAND_INVALID,
    CHANNEL_ERROR,
    UNEXPECTED_FRAME,
    RESOURCE_ERROR,
    NOT_ALLOWED,
    NOT_IMPLEMENTED,
    INTERNAL_ERROR;

    /** The constant that replaces this one. */
    public io.jumpmq.value.ReplyCode current() {
        return io.jumpmq.value.ReplyCode.valueOf(name());
    }

    public int code() {
        return current().code();
    }

    public boolean closesConnection() {
        return current().closesConnection();
    }

    public String text(String explanation) {
        return current().text(explanation);
    }
}
