package io.jumpmq.session;

import io.jumpmq.broker.message.Message;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.OptionalLong;

/**
 * Reads when a Celery task with a countdown is due. Its worker keeps it unacknowledged until then, and runs it even if the
 * broker has taken it back.
 */
final class CeleryEta {
    private CeleryEta() {}

    /** The time in milliseconds since 1970; empty for any other message, since its headers belong to its application. */
    static OptionalLong of(Message message) {
        if (message.header("eta") instanceof String eta && message.header("task") != null) {
            try {
                return OptionalLong.of(OffsetDateTime.parse(eta).toInstant().toEpochMilli());
            } catch (DateTimeParseException | ArithmeticException notATime) {
                return OptionalLong.empty();
            }
        }
        return OptionalLong.empty();
    }
}
