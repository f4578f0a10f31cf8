package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.Map;

/**
 * The times that consumers have chosen for retries, from a delivery's annotation until its requeue. The annotation stays
 * on the message, so only a new value is a choice.
 */
final class ChosenTimes {
    static final long NONE = -1;

    private final Map<Long, Long> byPosition = new HashMap<>(0);

    void note(QueueEntry entry, MessageHeader annotated) {
        long millis = timeIn(annotated);
        if (millis != NONE && millis != timeIn(entry.message().header())) {
            byPosition.put(entry.position(), millis);
        }
    }

    private static long timeIn(MessageHeader header) {
        FieldTable headers = header.properties().headers();
        return headers != null && headers.get(RetrySettings.DELIVERY_TIME) instanceof Long millis ? millis : NONE;
    }

    /**
     * Removes and returns the time that was chosen for a message; {@link #NONE} if there is none. As in RabbitMQ, a time
     * that has passed is no choice: retries without a delay would use up the delivery limit at once.
     */
    long take(QueueEntry entry, long nowMillis) {
        Long millis = byPosition.isEmpty() ? null : byPosition.remove(entry.position());
        return millis == null || millis <= nowMillis ? NONE : millis;
    }

    void forget(QueueEntry entry) {
        if (!byPosition.isEmpty()) {
            byPosition.remove(entry.position());
        }
    }
}
