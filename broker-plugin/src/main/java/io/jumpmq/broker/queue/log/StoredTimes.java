package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Converts between the times in a queue's memory and those in its log. The former come from the node's steady clock, and the
 * latter from the system clock, so that another node or a later process understands them. When the system clock is set, a
 * state record says by how much the times that this leader has already stored are wrong. It runs on the queue's loop.
 */
public final class StoredTimes {
    /** A position before all others. No correction applies to its times, and they follow the system clock. */
    public static final long UNCORRECTED = -1;

    /** Beyond this many corrections, the oldest is forgotten. */
    private static final int MAX_CORRECTIONS = 64;

    /** What must be added to the times that are stored at the positions from {@code first} to before {@code end}. */
    private record Correction(long first, long end, long millis) {
        static final int BYTES = 3 * Long.BYTES;
    }

    private final boolean hasDueTimes;
    private volatile List<Correction> corrections = List.of();

    /** For each of the catalog's times that was set under this leader, the offset of that moment. */
    private Map<Long, Long> catalogOffsets = Map.of();

    /** How far the system clock is ahead of the steady clock. */
    private long offsetMillis;

    /** The offset when this leader started. A later step of the clock does not age what earlier leaders have stored. */
    private final long firstOffsetMillis;

    private long firstPosition;
    private boolean hasStoredTimes;

    /** Where this leader has last stored the corrections. */
    private long recordPosition = UNCORRECTED;

    /**
     * Starts the conversions of a new leader.
     *
     * @param hasDueTimes whether the expiries are the due times of delayed messages. Those that earlier leaders have stored
     *     follow the system clock, or a node that starts with a wrong clock would release them late
     */
    public StoredTimes(long offsetMillis, boolean hasDueTimes) {
        this.offsetMillis = offsetMillis;
        this.firstOffsetMillis = offsetMillis;
        this.hasDueTimes = hasDueTimes;
    }

    /** For a queue whose clocks agree when it starts. */
    public StoredTimes() {
        this(0, false);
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
        List<Correction> all = corrections;
        for (int i = 0; i < all.size(); i++) {
            Correction correction = all.get(i);
            millis += position >= correction.first && position < correction.end ? correction.millis : 0;
        }
        return millis;
    }

    private long offsetAt(long position) {
        return (isInherited(position) && !hasDueTimes ? firstOffsetMillis : offsetMillis) - correctionAt(position);
    }

    /** The entry as the log must store it; the same object unless its expiry differs. */
    QueueEntry toLog(QueueEntry entry) {
        if (entry.expiresAtMillis() == QueueEntry.NEVER) {
            return entry;
        }
        hasStoredTimes = true;
        long offset = offsetAt(entry.position());
        return offset == 0 ? entry : entry.withExpiry(shifted(entry.expiresAtMillis(), offset));
    }

    /** Converts the expiry of an entry that was just loaded. */
    public void fromLog(QueueEntry entry) {
        entry.setExpiry(fromLog(entry.position(), entry.expiresAtMillis()));
    }

    /** Converts the expiry that the log has at a position. */
    public long fromLog(long position, long storedMillis) {
        return shifted(storedMillis, -offsetAt(position));
    }

    /** The expiry that the log has at a position, by the corrected system clock. Any thread may call it. */
    public long corrected(long position, long storedMillis) {
        return shifted(storedMillis, correctionAt(position));
    }

    /** Whether an earlier leader has stored the entry at this position. */
    public boolean isInherited(long position) {
        return position < firstPosition;
    }

    /**
     * What the end of a wait in memory becomes after a step of the system clock. Only those of earlier leaders change,
     * because this leader has read them by the wrong clock.
     */
    public long afterStep(long position, long dueMillis, long stepMillis) {
        return isInherited(position) ? shifted(dueMillis, -stepMillis) : dueMillis;
    }

    /** Applies {@link #afterStep} to an entry. */
    public void applyStep(QueueEntry entry, long stepMillis) {
        entry.setExpiry(afterStep(entry.position(), entry.expiresAtMillis(), stepMillis));
    }

    /** Converts a time of the catalog. One that was set under an earlier leader follows the system clock. */
    public long fromCatalog(long storedMillis) {
        return shifted(storedMillis, -catalogOffsets.getOrDefault(storedMillis, offsetMillis));
    }

    /** Takes the offset under which each of this leader's times in the catalog was set. */
    public void setCatalogOffsets(Map<Long, Long> offsets) {
        catalogOffsets = offsets;
    }

    /** The body of a state record as the log must store it. */
    byte[] toLog(StateSlot slot, long position, byte[] value) {
        hasStoredTimes |= slot.hasTimes();
        return slot.shifted(value, offsetAt(position));
    }

    /**
     * A position to which exactly this leader's future corrections apply, for a time that it adds to an older entry. The first
     * call stores a record there, so that later leaders begin after it.
     */
    public long presentPosition(StateRecords records) {
        hasStoredTimes = true;
        if (recordPosition == UNCORRECTED) {
            saveCorrections(records);
        }
        return recordPosition;
    }

    /** A time for a message's header. The header keeps that form in memory too. */
    public long toHeader(long steadyMillis) {
        return shifted(steadyMillis, offsetMillis);
    }

    /** Converts a time of a header, with the corrections of the given position. */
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
            saveCorrections(records);
        }
    }

    private void saveCorrections(StateRecords records) {
        ByteBuffer out = ByteBuffer.allocate(corrections.size() * Correction.BYTES);
        corrections.forEach(one -> out.putLong(one.first).putLong(one.end).putLong(one.millis));
        recordPosition = records.save(StateSlot.CLOCK_STEPS, out.array());
    }

    private void decode(byte[] record) {
        List<Correction> all = new ArrayList<>();
        for (ByteBuffer in = ByteBuffer.wrap(record); in.remaining() >= Correction.BYTES; ) {
            all.add(new Correction(in.getLong(), in.getLong(), in.getLong()));
        }
        corrections = all;
    }
}
