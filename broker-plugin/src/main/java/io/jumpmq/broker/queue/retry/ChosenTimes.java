package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.value.FieldTable;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the time that a consumer has chosen for a message's next delivery in a header of the message. So the log stores
 * and replicates it, and it costs no memory while the message is paged out.
 */
public final class ChosenTimes {
    static final long NONE = Long.MIN_VALUE;

    /** In milliseconds since the epoch. It counts only if this queue has changed the message's headers. */
    private static final String HEADER = "x-postponed-until";

    /**
     * Marks a time that is the end of a duration, and so must be corrected if its leader's clock was wrong. The value is the
     * {@link StoredTimes#presentPosition}, a slash and that time. It repeats the time, because a leader of release 0.5.0
     * replaces only the other header.
     */
    private static final String CLOCK_HEADER = "x-postponed-clock";

    private ChosenTimes() {}

    /**
     * The system clock's time that an AMQP 1.0 consumer chooses by its annotations; {@link #NONE} if there is none. The annotation stays
     * on the message, so only a new value is a choice.
     */
    static long annotated(QueueEntry entry, MessageHeader annotated) {
        long millis = timeIn(annotated);
        return millis == timeIn(entry.message().header()) ? NONE : millis;
    }

    private static long timeIn(MessageHeader header) {
        FieldTable headers = header.properties().headers();
        return headers != null && headers.get(RetrySettings.DELIVERY_TIME) instanceof Long millis ? millis : NONE;
    }

    /** Adds the end of a wait that keeps its length if the system clock is set. */
    public static MessageHeader withEndOfWait(MessageHeader header, long steadyMillis, StateRecords records) {
        long stored = records.times().toHeader(steadyMillis);
        return header.with(HEADER, stored).with(CLOCK_HEADER, records.times().presentPosition(records) + "/" + stored);
    }

    /** Adds an instant that a consumer has named. */
    static MessageHeader withInstant(MessageHeader header, long systemMillis) {
        return header.without(CLOCK_HEADER).with(HEADER, systemMillis);
    }

    public static MessageHeader without(MessageHeader header) {
        return header.without(HEADER).without(CLOCK_HEADER);
    }

    /** Whether a message's wait changes when the system clock is set, because this leader has not measured it. */
    static boolean followsSystemClock(QueueEntry entry, StoredTimes times) {
        MessageHeader header = entry.message().header();
        return times.isInherited(clockPosition(header, header.brokerHeader(HEADER)));
    }

    private static long clockPosition(MessageHeader header, @Nullable Object storedTime) {
        String suffix = "/" + storedTime;
        String text = String.valueOf(header.brokerHeader(CLOCK_HEADER));
        try {
            return text.endsWith(suffix)
                    ? Long.parseLong(text, 0, text.length() - suffix.length(), 10)
                    : StoredTimes.UNCORRECTED;
        } catch (NumberFormatException e) {
            return StoredTimes.UNCORRECTED; // A client has set the header.
        }
    }

    public static boolean isAhead(LogListener.Stored stored, long nowMillis, StoredTimes times) {
        return stored.annotated() && of(stored.message().header(), nowMillis, times) != NONE;
    }

    public static boolean isAhead(QueueEntry entry, long nowMillis, StoredTimes times) {
        return of(entry, nowMillis, times) != NONE;
    }

    /**
     * The time that was chosen for a message; {@link #NONE} if there is none. As in RabbitMQ, a time that has passed is
     * no choice: retries without a delay would use up the delivery limit at once.
     */
    static long of(QueueEntry entry, long nowMillis, StoredTimes times) {
        return entry.annotated() ? of(entry.message().header(), nowMillis, times) : NONE;
    }

    private static long of(MessageHeader header, long nowMillis, StoredTimes times) {
        long millis = header.brokerHeader(HEADER) instanceof Number stored
                ? times.fromHeader(clockPosition(header, stored), stored.longValue())
                : NONE;
        return millis > nowMillis ? millis : NONE;
    }
}
