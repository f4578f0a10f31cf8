package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener;
import java.nio.ByteBuffer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The kinds of state that a queue keeps in its {@link StateRecords}. */
public enum StateSlot {
    /** One record for each pause of a key. */
    PAUSES(1, at -> at == 16),
    BARRIERS(2),
    ASSIGNMENTS(3),
    /** The ids in the deduplication window, which are spread over many records. */
    IDS(4, at -> at % 24 == 0),

    /** An operator's pause of the whole queue. */
    QUEUE_PAUSE(5, at -> true),

    /** One record for each pause of a key that has a duration. */
    TIMED_PAUSES(6, at -> at == 0 || at == 24),

    /** The names of an elastic queue's tenants, which are spread over many records. */
    TENANTS(7),

    /** The stamps by which a new leader recognizes publishes that other nodes resend. */
    STAMPS(9),

    /** The position of an ordered ring's gate, and when it released which messages. */
    GATE(8, at -> at > 0 && at % 24 == 0),
    /** From which position on the messages were stored under the current key and tenant. */
    KEY_CHANGE(10),
    /** One record for each back-off of a tenant or of the whole queue. */
    BACK_OFFS(11, at -> at == 0),

    /** The positions of the latest messages that an operator has skipped while a consumer had them. */
    SKIPPED(12),
    /** The corrections of the stored times; see {@link StoredTimes}. */
    CLOCK_STEPS(13),

    /** Present while a part of the backlog is exempt from a length limit that drops messages. */
    LIMIT_EXEMPTION(14),

    /** Present while a queue of an ordered ring has never had a consumer. */
    NO_CONSUMER_YET(15),

    /** Since when a ring's wait has held messages, and until when it extends the TTL. */
    TTL_EXTENSION(16, at -> true);

    /** The slot's number in stored records. It must not change. */
    final byte number;

    /** Selects the offsets of the record's fields that are times of the steady clock; null if it has none. */
    @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
    private final @Nullable IntPredicate isTime;

    StateSlot(int number) {
        this(number, null);
    }

    StateSlot(int number, @Nullable IntPredicate isTime) {
        this.number = (byte) number;
        this.isTime = isTime;
    }

    /** Null if a later release has written the record. */
    static @Nullable StateSlot of(LogListener.Stored record) {
        return Stream.of(values()).filter(slot -> slot.has(record)).findAny().orElse(null);
    }

    boolean hasTimes() {
        return isTime != null;
    }

    /** The body of a record, with {@code millis} added to each of its times. */
    byte[] shifted(byte[] body, long millis) {
        if (isTime == null || millis == 0) {
            return body;
        }
        ByteBuffer copy = ByteBuffer.wrap(body.clone());
        for (int at = 0; at + Long.BYTES <= body.length; at += Long.BYTES) {
            if (isTime.test(at)) {
                copy.putLong(at, StoredTimes.shifted(copy.getLong(at), millis));
            }
        }
        return copy.array();
    }

    /** Whether a state record belongs to this slot. */
    public boolean has(LogListener.Stored record) {
        return StateFormat.kindOf(record.message()) == number;
    }
}
