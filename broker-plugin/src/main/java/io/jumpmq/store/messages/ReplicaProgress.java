package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.format.Records;
import java.io.IOException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * How far each local replica has caught up with its leader. The latest {@link Progress} is kept in memory, and as a
 * record in the log.
 */
public final class ReplicaProgress {
    private static final int SIZE = Records.size(3);

    private static final class Entry {
        Progress progress = Progress.NONE;

        /** The number of the segment that holds this replica's latest progress record. */
        long segment;
    }

    private final Map<Long, Entry> entries = new HashMap<>();
    private final Set<Long> unwritten = new LinkedHashSet<>();

    /** Returns a copy of each replica's progress, by queue id. */
    public Map<Long, Progress> all() {
        Map<Long, Progress> all = new HashMap<>();
        entries.forEach((queue, entry) -> all.put(queue, entry.progress));
        return all;
    }

    /** The total size of the progress records. */
    long bytes() {
        return (long) entries.size() * SIZE;
    }

    boolean isWritten() {
        return unwritten.isEmpty();
    }

    void save(long queue, Progress progress) {
        entry(queue).progress = progress;
        unwritten.add(queue);
    }

    /** Notes a progress record that recovery has found. */
    void found(long queue, Progress progress, long segment) {
        Entry entry = entry(queue);
        entry.progress = progress;
        entry.segment = segment;
    }

    private Entry entry(long queue) {
        return entries.computeIfAbsent(queue, unused -> new Entry());
    }

    void remove(long queue) {
        entries.remove(queue);
        unwritten.remove(queue);
    }

    /** Appends the unwritten records for which the log has space. */
    void write(SegmentWriter writer) throws IOException {
        if (unwritten.isEmpty()) {
            return;
        }
        for (Iterator<Long> queues = unwritten.iterator(); queues.hasNext() && writer.hasRoomForNote(SIZE); ) {
            long queue = queues.next();
            Entry entry = Objects.requireNonNull(entries.get(queue));
            writer.beginNote(SIZE)
                    .put(Records.PROGRESS)
                    .putLong(queue)
                    .putLong(entry.progress.epoch())
                    .putLong(entry.progress.step());
            writer.endRecord();
            SegmentSummary.progress(writer.active().summary, queue, entry.progress);
            entry.segment = writer.active().number;
            queues.remove();
        }
    }

    /** Copies the progress records that are in this segment or an earlier one to the end of the log. */
    void carry(long lastSegment, SegmentWriter writer) throws IOException {
        entries.forEach((queue, entry) -> {
            if (entry.segment <= lastSegment) {
                unwritten.add(queue);
            }
        });
        write(writer);
    }
}
