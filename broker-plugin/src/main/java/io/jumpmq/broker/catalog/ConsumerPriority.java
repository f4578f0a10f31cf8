package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;

/** A consumer's argument {@code x-priority}. */
public final class ConsumerPriority {
    private ConsumerPriority() {}

    /**
     * Returns the priority in these arguments, or 0 if they have none.
     *
     * @throws AmqpException if it is not an integer
     */
    public static int of(FieldTable arguments, QueueRecord queue) {
        Object priority = arguments.get("x-priority");
        if (!arguments.has("x-priority")) {
            return 0;
        }
        if (!(priority instanceof Number number) || !Inequivalence.isInteger(priority)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "invalid arg 'x-priority' for " + queue + ": " + SettingValues.whyNoInteger(priority));
        }
        return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, number.longValue()));
    }
}
