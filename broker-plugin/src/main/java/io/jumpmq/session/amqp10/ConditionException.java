package io.jumpmq.session.amqp10;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.apache.qpid.proton.amqp.Symbol;

/** An error that carries a specific AMQP 1.0 error condition. */
final class ConditionException extends AmqpException {
    private static final long serialVersionUID = 1L;

    private final transient Symbol condition;

    ConditionException(Symbol condition, String text) {
        super(ReplyCode.NOT_ALLOWED, text);
        this.condition = condition;
    }

    Symbol condition() {
        return condition;
    }
}
