package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/** Whether a consumer's deliveries have receipts. By default, they do in a queue with delayed retry. */
public enum ConsumerReceipts {
    BY_QUEUE,
    ALWAYS,
    NEVER;

    /** The argument of {@code basic.consume}, and the property of an AMQP 1.0 link. */
    public static final String ARGUMENT = "x-receipts";

    /**
     * Reads the argument.
     *
     * @throws AmqpException PRECONDITION_FAILED if the argument's value is invalid */
    public static ConsumerReceipts of(@Nullable Object value, QueueRecord queue) {
        if (value == null) {
            return BY_QUEUE;
        }
        if (!(TextValues.parse(value) instanceof Boolean wants)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "invalid arg '" + ARGUMENT + "' for " + queue + ": expected true or false");
        }
        return wants ? ALWAYS : NEVER;
    }

    public boolean areGivenBy(QueueRecord queue) {
        return this == ALWAYS || (this == BY_QUEUE && queue.settings().retry().isEnabled());
    }
}
