package io.jumpmq.broker.queue.port;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/**
 * The result of a get.
 *
 * @param delivery null if no message was ready
 * @param left the number of messages that are still ready
 */
public record Fetched(@Nullable Delivery delivery, int left) {
    /** The result when unacknowledged deliveries leave no memory for the next message. */
    public static final Fetched OUT_OF_MEMORY = new Fetched(null, -1);

    /** Throws an {@link AmqpException} if this is {@link #OUT_OF_MEMORY}. */
    public void requireMemory(Object queue) {
        if (left < 0) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "cannot fetch from " + queue + ": unacknowledged deliveries have used up the node's memory;"
                            + " acknowledge messages, or fetch with no-ack");
        }
    }
}
