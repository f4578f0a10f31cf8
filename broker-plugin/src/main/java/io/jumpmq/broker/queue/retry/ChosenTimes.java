package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.value.FieldTable;

/**
 * Keeps the time that a consumer has chosen for a message's next delivery in a header of the message. So the log stores
 * and replicates it, and it costs no memory while the message is paged out.
 */
public final class ChosenTimes {
    static final long NONE = Long.MIN_VALUE;

    /** In milliseconds since the epoch. It counts only if this queue has changed the message's headers. */
    private static final String HEADER = "x-postponed-until";

    /**
     * The position whose corrections apply to that time; see {@link StoredTimes}. Only a message that one leader has stored and
     * a later one has postponed has this header. For all others, it is the message's own position.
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

    public static MessageHeader with(MessageHeader header, long position, long millis, StateRecords records) {
        StoredTimes times = records.times();
        MessageHeader withClock = times.isInherited(position)
                ? header.with(CLOCK_HEADER, times.ownPosition(records))
                : withoutClock(header);
        return withClock.with(HEADER, times.toHeader(clockPosition(withClock, position), millis));
    }

    public static MessageHeader without(MessageHeader header) {
        return withoutClock(header).without(HEADER);
    }

    private static MessageHeader withoutClock(MessageHeader header) {
        return header.brokerHeader(CLOCK_HEADER) == null ? header : header.without(CLOCK_HEADER);
    }

    private static long clockPosition(MessageHeader header, long position) {
        return header.brokerHeader(CLOCK_HEADER) instanceof Number named ? named.longValue() : position;
    }

    /** Whether an earlier leader has stored a message's chosen time. */
    static boolean isInherited(QueueEntry entry, StoredTimes times) {
        return times.isInherited(clockPosition(entry.message().header(), entry.position()));
    }

    public static boolean isAhead(LogListener.Stored stored, long nowMillis, StoredTimes times) {
        return stored.annotated() && of(stored.message().header(), stored.position(), nowMillis, times) != NONE;
    }

    public static boolean isAhead(QueueEntry entry, long nowMillis, StoredTimes times) {
        return of(entry, nowMillis, times) != NONE;
    }

    /**
     * The time that was chosen for a message; {@link #NONE} if there is none. As in RabbitMQ, a time that has passed is
     * no choice: retries without a delay would use up the delivery limit at once.
     */
    static long of(QueueEntry entry, long nowMillis, StoredTimes times) {
        return entry.annotated() ? of(entry.message().header(), entry.position(), nowMillis, times) : NONE;
    }

    private static long of(MessageHeader header, long position, long nowMillis, StoredTimes times) {
        long millis = header.brokerHeader(HEADER) instanceof Number stored
                ? times.fromHeader(clockPosition(header, position), stored.longValue())
                : NONE;
        return millis > nowMillis ? millis : NONE;
    }
}
