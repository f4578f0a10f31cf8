package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Converts between the times in a queue's memory and those in its log. The former come from the node's steady clock, and the
 * latter from the system clock, so that another node or a later process understands them. When the system clock is set, a
 * state record says by how much the times that this leader has already stored are wrong. It runs on the queue's loop.
 */
public final class StoredTimes {
    /** Beyond this many corrections, the oldest is forgotten. */
    private static final int MAX_CORRECTIONS = 64;

    /** What must be added to the times that are stored at the positions from {@code first} to before {@code end}. */
    private record Correction(long first, long end, long millis) {
        static final int BYTES = 3 * Long.BYTES;
    }

    private final boolean convertsExpiries;
    private List<Correction> corrections = List.of();

    /** How far the system clock is ahead of the steady clock. */
    private long offsetMillis;

    /** The offset when this leader started. A later step of the clock does not age what earlier leaders have stored. */
    private final long firstOffsetMillis;

    private long firstPosition;
    private boolean hasStoredTimes;

    /** @param convertsExpiries false if the queue takes its expiry times from the system clock itself */
    public StoredTimes(long offsetMillis, boolean convertsExpiries) {
        this.offsetMillis = offsetMillis;
        this.firstOffsetMillis = offsetMillis;
        this.convertsExpiries = convertsExpiries;
    }

    /** For a queue whose clocks agree when it starts. */
    public StoredTimes() {
        this(0, true);
    }

    public long offsetMillis() {
        return offsetMillis;
    }

    /** Adds to a time, unless that is one of the extremes which stand for no time. */
    public static long shifted(long time, long millis) {
        if (time == Long.MAX_VALUE || time == Long.MIN_VALUE) {
            return time;
        }
        return millis > 0 && time > Long.MAX_VALUE - millis ? Long.MAX_VALUE : time + millis;
    }

    private long correctionAt(long position) {
        long millis = 0;
        for (int i = 0; i < corrections.size(); i++) {
            Correction correction = corrections.get(i);
            millis += position >= correction.first && position < correction.end ? correction.millis : 0;
        }
        return millis;
    }

    private long offsetAt(long position) {
        return (position < firstPosition ? firstOffsetMillis : offsetMillis) - correctionAt(position);
    }

    /** The entry as the log must store it; the same object unless its expiry differs. */
    QueueEntry toLog(QueueEntry entry) {
        if (entry.expiresAtMillis() == QueueEntry.NEVER || !convertsExpiries) {
            return entry;
        }
        hasStoredTimes = true;
        long offset = offsetAt(entry.position());
        return offset == 0 ? entry : entry.withExpiry(shifted(entry.expiresAtMillis(), offset));
    }

    /** Converts the expiry of an entry that was just loaded. */
    public void fromLog(QueueEntry entry) {
        if (convertsExpiries) {
            entry.setExpiry(shifted(entry.expiresAtMillis(), -offsetAt(entry.position())));
        }
    }

    /** The body of a state record as the log must store it. */
    byte[] toLog(StateSlot slot, long position, byte[] value) {
        hasStoredTimes |= slot.hasTimes();
        return slot.shifted(value, offsetAt(position));
    }

    /** A time for the header of the message at a position. The header keeps that form in memory too. */
    public long toHeader(long position, long steadyMillis) {
        hasStoredTimes = true;
        return shifted(steadyMillis, offsetMillis - correctionAt(position));
    }

    public long fromHeader(long position, long storedMillis) {
        return shifted(storedMillis, correctionAt(position) - offsetMillis);
    }

    /**
     * Takes the corrections from a starting queue's state records, and converts the times of all those records in place.
     *
     * @param end the position after all that the log holds
     */
    public void recover(List<LogListener.Stored> states, long end) {
        firstPosition = end;
        states.stream()
                .filter(StateSlot.CLOCK_STEPS::has)
                .forEach(record -> decode(record.message().body()));
        states.replaceAll(record -> {
            long offset = offsetAt(record.position());
            StateSlot slot = offset == 0 ? null : StateSlot.of(record);
            return slot == null
                    ? record
                    : record.with(StateFormat.wrap(
                            slot.number, slot.shifted(record.message().body(), -offset)));
        });
    }

    /**
     * Follows a step of the system clock.
     *
     * @param end the position that the next entry gets
     */
    public void follow(long newOffsetMillis, long end, StateRecords records) {
        long step = newOffsetMillis - offsetMillis;
        offsetMillis = newOffsetMillis;
        if (hasStoredTimes) {
            corrections = Stream.concat(
                            corrections.stream().skip(Math.max(0, corrections.size() + 1 - MAX_CORRECTIONS)),
                            Stream.of(new Correction(firstPosition, end, step)))
                    .toList();
            records.save(StateSlot.CLOCK_STEPS, encode());
        }
    }

    private byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(corrections.size() * Correction.BYTES);
        corrections.forEach(one -> out.putLong(one.first).putLong(one.end).putLong(one.millis));
        return out.array();
    }

    private void decode(byte[] record) {
        List<Correction> all = new ArrayList<>();
        for (ByteBuffer in = ByteBuffer.wrap(record); in.remaining() >= Correction.BYTES; ) {
            all.add(new Correction(in.getLong(), in.getLong(), in.getLong()));
        }
        corrections = all;
    }
}
