package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Stores a queue's own state, such as paused keys and deduplication ids, as entries of its message log. Each record
 * takes the next position. So it is written, replicated and repaired in order with the messages, and {@link
 * MessageLog#whenSafe} covers it. Loads of paged-out messages skip these records. A {@link StateSlot} names the kind of
 * state.
 */
public final class StateRecords {
    private static final byte[] EMPTY = {};

    /**
     * Old records that are deleted once their replacement at position {@code by} is safe. An earlier deletion could
     * reach the disk before the replacement.
     */
    private record Replaced(Collection<Long> positions, long by) {}

    private final MessageLog log;
    private final StoredTimes times;
    private final boolean isDurable;
    private final LongSupplier newPosition;

    /** The slot number of each record in the log, by position. */
    private final Map<Long, Byte> records = new TreeMap<>();

    /** The last value of each {@link StateSlot}, by the slot's number. */
    private final Map<Byte, byte[]> values = new HashMap<>(0);

    private final ArrayDeque<Replaced> replaced = new ArrayDeque<>(0);

    public StateRecords(MessageLog log, boolean isDurable, LongSupplier newPosition, StoredTimes times) {
        this.times = times;
        this.log = log;
        this.isDurable = isDurable;
        this.newPosition = newPosition;
    }

    public StoredTimes times() {
        return times;
    }

    /** Whether the queue survives a restart. */
    public boolean isDurable() {
        return isDurable;
    }

    /** The value that was saved or recovered last; empty if there is none. */
    public byte[] get(StateSlot slot) {
        return values.getOrDefault(slot.number, EMPTY);
    }

    /** Whether this leader has saved none of a slot's records. */
    public boolean isInherited(StateSlot slot) {
        return positionsOf(slot).stream().allMatch(times::isInherited);
    }

    /** Replaces a slot's value, and returns its record's position. The caller must not change the array afterwards. */
    public long save(StateSlot slot, byte[] value) {
        return save(slot, value, isDurable);
    }

    /** As {@link #save}, for a value that has to survive a failover, but not a restart of all replicas. */
    public void saveTransient(StateSlot slot, byte[] value) {
        save(slot, value, false);
    }

    private long save(StateSlot slot, byte[] value, boolean persistent) {
        values.put(slot.number, value);
        return append(slot, value, persistent, positionsOf(slot));
    }

    /** Deletes a slot's value. The oldest record is deleted first, so that a crash cannot bring back an older value. */
    public void clear(StateSlot slot) {
        values.remove(slot.number);
        positionsOf(slot).forEach(this::delete);
    }

    private List<Long> positionsOf(StateSlot slot) {
        return records.entrySet().stream()
                .filter(record -> record.getValue() == slot.number)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Adds a record that replaces those at the given positions, and returns its position. */
    public long append(StateSlot slot, byte[] value, boolean persistent, Collection<Long> replaces) {
        long position = newPosition.getAsLong();
        records.put(position, slot.number);
        Message record = StateFormat.wrap(slot.number, times.toLog(slot, position, value));
        if (log.append(new Entry(record, position), persistent) || !persistent) {
            replaces.forEach(this::delete);
        } else if (!replaces.isEmpty()) {
            replaced.add(new Replaced(replaces, position));
        }
        return position;
    }

    public void delete(long position) {
        if (records.remove(position) != null) {
            log.delete(position);
        }
    }

    /** Deletes the records whose replacements are safe, which are those up to and including this position. */
    public void durable(long position) {
        while (!replaced.isEmpty() && replaced.element().by <= position) {
            replaced.remove().positions.forEach(this::delete);
        }
    }

    /** The positions of all state records, which a purge must not delete. */
    public Set<Long> positions() {
        return records.keySet();
    }

    /**
     * Restores a record that the log had when the queue started. Records are passed in the order of their positions.
     */
    public void recovered(Stored record) {
        byte slot = StateFormat.kindOf(record.message());
        records.put(record.position(), slot);
        values.put(slot, record.message().body());
    }

    /** Forgets all records, because the queue no longer owns the log. */
    public void abandon() {
        records.clear();
    }

    private static final class Entry extends QueueEntry {
        Entry(Message state, long position) {
            super(state, position, NEVER, 0);
        }

        @Override
        public int bucket() {
            return Stored.STATE;
        }
    }
}
