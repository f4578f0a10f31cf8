package io.jumpmq.store.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.Priorities;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.value.ShortString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The message log of a node: segments in a row, the last one written to. Not thread-safe; one thread owns it, but for
 * {@link Commit#flush} and reading at a {@link Slot}.
 *
 * <p>What is appended is there for {@link #find} after the next {@link #write}, and durable after the {@link Commit} of
 * that.
 */
public final class MessageSegments {
    private static final int FLUSHED_SIZE = Records.size(2);

    /** Where new segments come from. */
    public interface Supply {
        /**
         * A new segment's file, with its head in it.
         *
         * @throws NotWrittenException when the disk has no room
         */
        Disk.File take(long number, long size) throws IOException;

        /** Whether {@link #take} has a file of such a size at hand, whatever room the disk has. */
        boolean isReady(long size);
    }

    /**
     * Where a message is.
     *
     * @param fate see {@link DeliveryState}
     * @param isQuarantined whether it is known that it cannot be read
     */
    public record Slot(
            long position, Segment segment, long offset, int size, int bodyBytes, int fate, boolean isQuarantined) {
        /** Whether it died and is kept until its dead letter is safe. */
        public boolean died() {
            return DeliveryState.reason(fate) != null;
        }
    }

    /** Something written that {@link #flush} makes durable. */
    public record Commit(Segment segment, long end) {
        public void flush() throws IOException {
            segment.file.flush();
        }
    }

    private final Disk disk;
    private final Supply supply;
    private final long segmentBytes;
    private final SegmentTable segments = new SegmentTable();
    private final MessageIndex index = new MessageIndex(segments);
    private final PendingDeletions deletions = new PendingDeletions();

    private SegmentWriter writer;
    private FlushProgress progress;
    private Compaction compaction;

    /** The last note of what was flushed: in which segment it is, and up to where it was. */
    private long toldSegment;

    private long toldFlushed;

    @SuppressWarnings("NullAway.Init") // What begin() sets is not used before.
    MessageSegments(Disk disk, Supply supply, long segmentBytes) {
        this.disk = disk;
        this.supply = supply;
        this.segmentBytes = segmentBytes;
    }

    /**
     * Opens a log, or begins one.
     *
     * @param segmentBytes size of new segments
     * @throws DamagedException when what had been flushed is not there
     */
    public static MessageSegments open(Disk disk, Supply supply, long segmentBytes) throws IOException {
        SegmentRecovery found = SegmentRecovery.read(disk, supply, segmentBytes, DamageHandler.REFUSED);
        found.log().begin(found);
        return found.log();
    }

    /** Goes on behind what was found, which is in this log already: in a new segment. */
    public void begin(SegmentRecovery found) throws IOException {
        found.settle();
        writer = new SegmentWriter(supply, segmentBytes, segments);
        segments.begin(Manifest.open(disk));
        progress = new FlushProgress(Watermark.open(disk));
        writer.begin();
        compaction = new Compaction(segments, index, writer, progress, segmentBytes);
    }

    /** Where its messages are. */
    public MessageIndex index() {
        return index;
    }

    /** Its files. */
    public SegmentTable segments() {
        return segments;
    }

    /** Deletes the messages of these queues. */
    public void delete(Set<Long> deleted) {
        index.queues().stream().filter(deleted::contains).sorted().forEach(this::deleteQueue);
    }

    // Writing.

    /** Whether this message can be appended now, whatever room the disk has. */
    public boolean hasRoom(Message message) {
        return writer.hasRoom(Records.messageSize(message, ShortString.MAX_BYTES));
    }

    /**
     * Appends a message.
     *
     * @param persistent whether it is to be there after a restart
     */
    public void append(long queue, long position, Message message, long expiresAtMillis, int fate, boolean persistent)
            throws IOException {
        int priority = message.header().priority();
        int deliveries = DeliveryState.withMark(fate, DeliveryState.markOf(priority));
        byte[] exchange = message.exchange().getBytes(UTF_8);
        int size = Records.messageSize(message, exchange.length);
        ByteBuffer out = writer.beginMessage(size);
        Records.putMessage(out, persistent, queue, position, expiresAtMillis, deliveries, exchange, message);
        long offset = writer.endRecord();
        int body = message.body().length;
        index.put(queue, position, writer.active(), offset, size, body).appended(position, deliveries, priority);
        if (persistent) {
            SegmentSummary.message(writer.active().summary, queue, position, offset, size, body, deliveries);
        }
    }

    /** Appends a message once more, which says something else now; unless there is no room: then only a restart brings the old one back. */
    public void annotated(
            long queue, long position, Message message, long expiresAtMillis, int fate, boolean persistent)
            throws IOException {
        QueueIndex known = index.known(queue);

        if (known != null && known.place(position) != QueueIndex.NOWHERE && hasRoom(message)) {
            long before = known.place(position) >>> Integer.SIZE;
            append(queue, position, message, expiresAtMillis, fate, persistent);
            if (before != writer.active().number) {
                compaction.noteCarried();
            }
        }
    }

    /** Deletes a message; without effect if it is not there. */
    public void delete(long queue, long position) {
        if (index.remove(queue, position)) {
            deletions.add(queue, position);
        }
    }

    /** Deletes all messages of a queue from one position to another. */
    public void deleteRange(long queue, long first, long last) throws IOException {
        int size = Records.size(3);
        if (!writer.hasRoomForNote(size)) { // Then they wait one by one, as no more than there are messages.
            index.removeRange(queue, first, last, position -> deletions.add(queue, position));
            return;
        }
        index.removeRange(queue, first, last, position -> {});
        writer.beginNote(size)
                .put(Records.RANGE_DELETED)
                .putLong(queue)
                .putLong(first)
                .putLong(last);
        writer.endRecord();
        SegmentSummary.rangeDeleted(writer.active().summary, queue, first, last);
    }

    /** Deletes a queue with all its messages. */
    public void deleteQueue(long queue) {
        index.removeQueue(queue);
        deletions.add(queue);
    }

    /** Notes how often a message came back to its queue. */
    public void returned(long queue, long position, int deliveryCount) throws IOException {
        QueueIndex known = index.known(queue);
        if (known == null || known.place(position) == QueueIndex.NOWHERE) {
            return;
        }
        known.returned(position, deliveryCount);
        int size = Records.padded(Records.ENVELOPE + 1 + 2 * Long.BYTES + Integer.BYTES);
        if (!writer.hasRoomForNote(size)) {
            return; // Only a crash before there is room brings a lower count back.
        }
        writer.beginNote(size)
                .put(Records.RETURNED)
                .putLong(queue)
                .putLong(position)
                .putInt(deliveryCount);
        writer.endRecord();
        SegmentSummary.returned(writer.active().summary, queue, position, deliveryCount);
    }

    /**
     * Notes up to where queues have delivered, and that the broker stops in order: the next start may rely on it.
     *
     * @return false when the disk has no room for that, so that the next start is as after a crash
     */
    public boolean stop(Map<Long, Long> seen) throws IOException {
        write(); // With a note of what was flushed: none may follow the last record.
        writer.stop();
        boolean inOrder = true;
        try {
            noteStop(seen);
        } catch (NotWrittenException e) {
            inOrder = false;
        }
        Commit commit = writer.write();
        if (commit != null) {
            commit.flush();
            flushed(commit);
        }
        return inOrder;
    }

    private void noteStop(Map<Long, Long> seen) throws IOException {
        deletions.write(writer);
        for (Map.Entry<Long, Long> queue : seen.entrySet()) {
            writer.beginNote(Records.size(2))
                    .put(Records.SEEN)
                    .putLong(queue.getKey())
                    .putLong(queue.getValue());
            writer.endRecord();
        }
        writer.beginNote(Records.size(0)).put(Records.STOPPED);
        writer.endRecord();
    }

    /**
     * Writes what was appended and deleted since the last time.
     *
     * @return what has to be flushed for that to be durable; null when there was nothing
     */
    public @Nullable Commit write() throws IOException {
        deletions.write(writer);
        noteFlushed();
        return writer.write();
    }

    private void noteFlushed() throws IOException {
        Segment active = writer.active();
        long flushed = progress.endIn(active);
        long told = toldSegment == active.number ? toldFlushed : 0;
        // More than the record that told of it the last time; and in the segment that it tells of.
        if (!writer.isStopped() && flushed > told + FLUSHED_SIZE && writer.fits(FLUSHED_SIZE)) {
            toldSegment = active.number;
            toldFlushed = flushed;
            writer.beginNote(FLUSHED_SIZE)
                    .put(Records.FLUSHED)
                    .putLong(active.number)
                    .putLong(flushed);
            writer.endRecord();
        }
    }

    /** Something was flushed; notes it. Any thread, in the order of the commits. */
    public void flushed(Commit commit) throws IOException {
        progress.flushed(commit);
    }

    /** Where the next messages of a queue with these priorities are, from a position on; at least one if there is any. */
    public List<Slot> find(long queue, long from, Priorities priorities, int maxMessages, int maxBytes) {
        return index.find(queue, from, (mark, priority) -> priorities.contains(priority), maxMessages, maxBytes);
    }

    // Space, and what cannot be read.

    /** {@link Compaction#run}. */
    public @Nullable Segment compact() throws IOException {
        return compaction.run();
    }

    /** {@link Compaction#quarantine}. */
    public boolean quarantine(long queue, long position) throws IOException {
        return compaction.quarantine(queue, position);
    }

    /** Writes the summary of a sealed segment. Any thread. */
    public void writeSummary(Segment sealed) throws IOException {
        disk.replace(
                SegmentSummary.name(sealed.number),
                SegmentSummary.file(sealed.summary.take(), sealed.number, sealed.end));
    }

    /** Deletes a segment that {@link #compact} gave up. */
    public void discard(Segment segment) throws IOException {
        segment.file.close();
        disk.delete(SegmentSummary.name(segment.number));
        disk.delete(segment.file.name());
    }

    /** Closes all files; writes nothing. */
    public void close() throws IOException {
        segments.close();
        if (progress != null) { // It has begun.
            progress.close();
        }
    }
}
