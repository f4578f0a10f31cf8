package io.jumpmq.store.messages;

import io.jumpmq.store.format.Records;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Deletions, state changes and replica progress that are applied to the index but not yet written to the log. On a full
 * disk they wait here for space.
 */
final class PendingNotes {
    private static final int RANGE_SIZE = Records.size(3);
    private static final int STATE_SIZE = Records.padded(Records.ENVELOPE + 1 + 2 * Long.BYTES + Integer.BYTES);

    private final MessageIndex index;
    private final Map<Long, Positions> messages = new HashMap<>();
    private final ArrayDeque<Long> queues = new ArrayDeque<>();

    /**
     * The deleted ranges, in order. Each one removed a message, so their number cannot exceed that of the indexed
     * messages.
     */
    private final ArrayDeque<Range> ranges = new ArrayDeque<>();

    private final Set<Place> states = new LinkedHashSet<>();

    private record Range(long queue, long first, long last) {}

    private record Place(long queue, long position) {}

    private static final class Positions {
        long[] positions = new long[16];
        int count;
        long highest = -1;

        void add(long position) {
            if (count == positions.length) {
                positions = Arrays.copyOf(positions, count * 2);
            }
            positions[count++] = position;
            highest = Math.max(highest, position);
        }
    }

    PendingNotes(MessageIndex index) {
        this.index = index;
    }

    boolean isEmpty() {
        return !hasChanges() && index.progress().isWritten();
    }

    boolean hasQueueDeletions() {
        return !queues.isEmpty();
    }

    private boolean hasChanges() {
        return !(messages.isEmpty() && queues.isEmpty() && ranges.isEmpty() && states.isEmpty());
    }

    /**
     * Whether pending deletions must be written before a message is appended at this position. If they followed it in
     * the log, recovery could delete the new message.
     */
    boolean precede(long queue, long position) {
        Positions deleted = messages.isEmpty() ? null : messages.get(queue);
        return !ranges.isEmpty() || (deleted != null && deleted.highest >= position);
    }

    void addRange(long queue, long first, long last) {
        ranges.add(new Range(queue, first, last));
    }

    void addState(long queue, long position) {
        states.add(new Place(queue, position));
    }

    void add(long queue, long position) {
        messages.computeIfAbsent(queue, unused -> new Positions()).add(position);
    }

    /** Adds the deletion of a whole queue. */
    void add(long queue) {
        messages.remove(queue);
        queues.add(queue);
    }

    /**
     * Writes the pending records. Those that do not fit stay for the next call. A crash before then loses no message:
     * it only brings back deleted messages, and earlier delivery states and replica progress.
     */
    void write(SegmentWriter writer) throws IOException {
        writeRanges(writer);
        writeStates(writer);
        Iterator<Map.Entry<Long, Positions>> queue = messages.entrySet().iterator();
        boolean room = true;
        while (room && queue.hasNext()) {
            Map.Entry<Long, Positions> next = queue.next();
            room = write(writer, next.getKey(), next.getValue());
            if (room) {
                queue.remove();
            }
        }
        int size = Records.size(1);
        while (!queues.isEmpty() && writer.hasRoomForNote(size)) {
            long deleted = queues.element();
            writer.beginNote(size).put(Records.QUEUE_DELETED).putLong(deleted);
            writer.endRecord();
            queues.remove();
            SegmentSummary.queueDeleted(writer.active().summary, deleted);
        }
        if (!hasChanges()) {
            index.progress().write(writer);
        }
    }

    private void writeRanges(SegmentWriter writer) throws IOException {
        while (!ranges.isEmpty() && writer.hasRoomForRange(RANGE_SIZE)) {
            Range range = ranges.element();
            writer.beginNote(RANGE_SIZE)
                    .put(Records.RANGE_DELETED)
                    .putLong(range.queue)
                    .putLong(range.first)
                    .putLong(range.last);
            writer.endRecord();
            ranges.remove();
            SegmentSummary.rangeDeleted(writer.active().summary, range.queue, range.first, range.last);
        }
    }

    private void writeStates(SegmentWriter writer) throws IOException {
        Iterator<Place> changed = states.iterator();
        while (changed.hasNext() && writer.hasRoomForNote(STATE_SIZE)) {
            Place place = changed.next();
            if (index.contains(place.queue, place.position)) {
                int state = DeliveryState.deliveries(index.of(place.queue).deliveryCount(place.position));
                writer.beginNote(STATE_SIZE)
                        .put(Records.RETURNED)
                        .putLong(place.queue)
                        .putLong(place.position)
                        .putInt(state);
                writer.endRecord();
                SegmentSummary.returned(writer.active().summary, place.queue, place.position, state);
            }
            changed.remove();
        }
    }

    private static boolean write(SegmentWriter writer, long queue, Positions gone) throws IOException {
        while (gone.count > 0) {
            int count = Math.min(Records.MAX_DELETIONS, gone.count);
            int size = Records.padded(Records.ENVELOPE + 1 + Long.BYTES + Integer.BYTES + count * Long.BYTES);
            if (!writer.hasRoomForNote(size)) {
                return false;
            }
            ByteBuffer out = writer.beginNote(size);
            int from = gone.count - count;
            out.put(Records.DELETED).putLong(queue).putInt(count);
            for (int i = from; i < from + count; i++) {
                out.putLong(gone.positions[i]);
                SegmentSummary.deleted(writer.active().summary, queue, gone.positions[i]);
            }
            writer.endRecord();
            gone.count = from;
        }
        return true;
    }
}
