package io.jumpmq.session.amqp10;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.transport.AmqpError;
import org.apache.qpid.proton.amqp.transport.ConnectionError;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.LinkError;

/** Maps the broker's reply codes to AMQP 1.0 error conditions. */
final class Conditions {
    private Conditions() {}

    /** The error condition and description to send to the client. */
    static ErrorCondition of(AmqpException failure) {
        return new ErrorCondition(symbol(failure), failure.getMessage());
    }

    static boolean isUnauthorized(AmqpException failure) {
        return symbol(failure).equals(AmqpError.UNAUTHORIZED_ACCESS);
    }

    private static Symbol symbol(AmqpException failure) {
        return failure instanceof ConditionException exact
                ? exact.condition()
                : failure instanceof LimitException ? AmqpError.RESOURCE_LIMIT_EXCEEDED : of(failure.reply());
    }

    private static Symbol of(ReplyCode reply) {
        return switch (reply) {
            case CONTENT_TOO_LARGE -> LinkError.MESSAGE_SIZE_EXCEEDED;
            case CONNECTION_FORCED -> ConnectionError.CONNECTION_FORCED;
            case ACCESS_REFUSED -> AmqpError.UNAUTHORIZED_ACCESS;
            case NOT_FOUND, NO_ROUTE -> AmqpError.NOT_FOUND;
            case RESOURCE_LOCKED -> AmqpError.RESOURCE_LOCKED;
            case PRECONDITION_FAILED -> AmqpError.PRECONDITION_FAILED;
            case FRAME_ERROR, UNEXPECTED_FRAME -> ConnectionError.FRAMING_ERROR;
            case SYNTAX_ERROR -> AmqpError.DECODE_ERROR;
            case COMMAND_INVALID, INVALID_PATH -> AmqpError.INVALID_FIELD;
            case RESOURCE_ERROR -> AmqpError.RESOURCE_LIMIT_EXCEEDED;
            case NOT_ALLOWED, CHANNEL_ERROR -> AmqpError.NOT_ALLOWED;
            case NOT_IMPLEMENTED -> AmqpError.NOT_IMPLEMENTED;
            case REPLY_SUCCESS, NO_CONSUMERS, INTERNAL_ERROR -> AmqpError.INTERNAL_ERROR;
        };
    }
}
