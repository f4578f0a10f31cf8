package io.jumpmq.broker;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/**
 * A message was not published because of a memory or disk alarm, and its publisher has no connection that could wait.
 */
public final class AlarmException extends AmqpException {
    private static final long serialVersionUID = 1L;

    AlarmException(String alarm) {
        super(
                ReplyCode.RESOURCE_ERROR,
                "the message was not published: publishers are blocked (" + alarm
                        + "); retry when the alarm has ended");
    }
}
