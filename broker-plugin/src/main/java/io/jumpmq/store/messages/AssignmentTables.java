package io.jumpmq.store.messages;

import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest assignment table (bucket to member) of each elastic queue, in memory and as a record in the log.
 *
 * <p>Losing a table cannot reorder messages, so nothing waits until one is written. On a full disk a table stays in
 * memory until there is space, and the segment with its old record may be deleted meanwhile.
 */
public final class AssignmentTables {
    private final Map<Long, byte[]> tables = new HashMap<>();

    /** The record locations of the written tables, by queue. */
    private final Map<Long, Location> written = new HashMap<>();

    private final Set<Long> unwritten = new LinkedHashSet<>();
    private final Map<Long, Location> lost = new TreeMap<>();
    private long bytes;

    public record Location(Segment segment, long offset, int size) {}

    byte @Nullable [] get(long queue) {
        return tables.get(queue);
    }

    /** The total size of the tables' records. */
    long bytes() {
        return bytes;
    }

    /** The locations of the tables that were unreadable at startup, by queue. */
    public Map<Long, Location> lost() {
        return lost;
    }

    private static int recordSize(byte[] table) {
        return Records.padded(Records.ENVELOPE + Records.TABLE_FIXED + table.length);
    }

    void save(long queue, byte[] table) {
        remove(queue);
        keep(queue, table);
        unwritten.add(queue);
    }

    private void keep(long queue, byte[] table) {
        tables.put(queue, table);
        bytes += recordSize(table);
    }

    void remove(long queue) {
        byte[] table = tables.remove(queue);
        bytes -= table == null ? 0 : recordSize(table);
        written.remove(queue);
        unwritten.remove(queue);
    }

    /** Appends the unwritten tables for which the log has space. */
    void write(SegmentWriter writer) throws IOException {
        if (unwritten.isEmpty()) {
            return;
        }
        for (Iterator<Long> queues = unwritten.iterator(); queues.hasNext(); ) {
            long queue = queues.next();
            byte[] table = Objects.requireNonNull(tables.get(queue));
            int size = recordSize(table);
            if (!writer.hasRoomForTable(size)) {
                return;
            }
            writer.beginMessage(size).put(Records.TABLE).putLong(queue).put(table);
            long offset = writer.endRecord();
            SegmentSummary.table(writer.active().summary, queue, offset, size);
            written.put(queue, new Location(writer.active(), offset, size));
            queues.remove();
        }
    }

    /**
     * Copies the tables whose records are in this segment or an earlier one to the end of the log, so that those
     * segments can be deleted.
     */
    void carry(long lastSegment, SegmentWriter writer) throws IOException {
        written.forEach((queue, location) -> {
            if (location.segment.number <= lastSegment) {
                unwritten.add(queue);
            }
        });
        written.keySet().removeAll(unwritten);
        write(writer);
    }

    /** Notes a table record that recovery has found. {@link #readFound} reads only the last one of each queue. */
    void found(long queue, Location location) {
        written.put(queue, location);
    }

    void readFound() {
        Records records = new Records();
        written.forEach((queue, location) -> {
            byte[] table = read(location, records);
            if (table == null) {
                lost.put(queue, location);
            } else {
                keep(queue, table);
            }
        });
        written.keySet().removeAll(lost.keySet());
    }

    private static byte @Nullable [] read(Location location, Records records) {
        ByteBuffer in = ByteBuffer.allocate(location.size);
        try {
            location.segment.file.read(in, location.offset);
        } catch (IOException e) {
            return null;
        }
        int length = records.payloadLength(in.flip(), 0, location.size, location.segment.salt(), location.offset);
        return length < Records.TABLE_FIXED
                ? null
                : Arrays.copyOfRange(in.array(), Records.ENVELOPE + Records.TABLE_FIXED, Records.ENVELOPE + length);
    }
}
