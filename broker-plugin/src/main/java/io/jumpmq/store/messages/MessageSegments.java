package io.jumpmq.store.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.value.ShortString;
import java.io.IOException;
import java.util.Comparator;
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

        /** Takes back the file of a discarded segment, to delete or reuse it. */
        void giveBack(String name) throws IOException;
    }

    /**
     * Where a message is.
     *
     * @param fate see {@link DeliveryState}
     * @param isQuarantined whether it is known that it cannot be read
     */
    public record Slot(
            long position, Segment segment, long offset, int size, int bodyBytes, int fate, boolean isQuarantined) {
        /** The order on disk. */
        public static final Comparator<Slot> BY_PLACE =
                Comparator.comparingLong(slot -> MessageIndex.place(slot.segment, slot.offset));

        public boolean isState() {
            return DeliveryState.mark(fate) == DeliveryState.STATE;
        }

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
    private final PendingNotes notes = new PendingNotes(index);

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

    /** Writes the deletions that must precede a message, and returns whether it can be appended now, whatever room the disk has. */
    public boolean makeRoom(long queue, Stored message) throws IOException {
        if (notes.precede(queue, message.position())) {
            notes.write(writer);
            if (notes.precede(queue, message.position())) {
                return false;
            }
        }
        return writer.hasRoom(Records.messageSize(message, ShortString.MAX_BYTES));
    }

    /** Appends a message, after {@link #makeRoom}. It replaces a message at its position, also a quarantined one. */
    public void append(long queue, Stored stored) throws IOException {
        Message message = stored.message();
        long position = stored.position();
        int state = DeliveryState.of(stored);
        byte[] exchange = message.exchange().getBytes(UTF_8);
        int size = Records.messageSize(stored, exchange.length);
        int body = message.body().length;
        Records.putMessageHead(writer.beginMessage(size, body), queue, stored, state, exchange);
        long offset = writer.endRecord(message.body());
        boolean isNew = index.put(queue, position, writer.active(), offset, size, body);
        index.of(queue).appended(stored, state, isNew);
        if (!isNew) {
            index.quarantine().remove(queue, position);
        }
        if (stored.persistent()) {
            SegmentSummary.message(
                    writer.active().summary, queue, position, offset, size, body, state, stored.bucket());
        }
    }

    /** Replaces a queue's assignment table. The next {@link #write} with room for it writes it. */
    public void saveTable(long queue, byte[] table) {
        index.of(queue); // So that the table is deleted with its queue.
        index.tables().save(queue, table);
    }

    /** Replaces a replica's progress. It is written behind the deletions and states that are pending. */
    public void saveProgress(long queue, Progress reached) {
        index.of(queue); // So that the record is deleted with its queue.
        index.progress().save(queue, reached);
    }

    /** Deletes a message; without effect if it is not there. */
    public void delete(long queue, long position) {
        if (index.remove(queue, position)) {
            notes.add(queue, position);
        }
    }

    /** Deletes all messages of a queue from one position to another. A crash keeps ranges and later messages in their order. */
    public void deleteRange(long queue, long first, long last) {
        if (index.removeRange(queue, first, last)) {
            notes.addRange(queue, first, last);
        }
    }

    /** Deletes a queue with all its messages. */
    public void deleteQueue(long queue) {
        index.removeQueue(queue);
        notes.add(queue);
    }

    /** Sets the delivery count and the death of a message; without effect if it is not there. */
    public void returned(long queue, long position, int state) {
        if (index.contains(queue, position)) {
            index.of(queue).returned(position, state);
            notes.addState(queue, position);
        }
    }

    /** Appends the deletions and states that are pending; false when the disk has no room for all of them. */
    public boolean appendNotes() throws IOException {
        notes.write(writer);
        return notes.isEmpty();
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
        notes.write(writer);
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
        notes.write(writer);
        index.tables().write(writer);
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

    /** How many bytes the flush of a commit would make durable. */
    public long unflushedBytes(Commit commit) {
        return commit.end - progress.endIn(commit.segment);
    }

    /** Something was flushed; notes it. Any thread. */
    public void flushed(Commit commit) throws IOException {
        progress.flushed(commit);
    }

    /** Where the next messages of a queue with these priorities are, from a position on; at least one if there is any. */
    public List<Slot> find(long queue, long from, Priorities priorities, int maxMessages, int maxBytes) {
        return index.find(
                queue,
                from,
                (mark, priority, isExact) -> mark != DeliveryState.STATE && priorities.contains(priority),
                maxMessages,
                maxBytes);
    }

    /** As {@link #find}, for messages of all priorities and for state records. */
    public List<Slot> findAll(long queue, long from, int maxMessages, int maxBytes) {
        return index.find(queue, from, (mark, priority, isExact) -> true, maxMessages, maxBytes);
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

    /** Quarantines a message that could not be read at a slot, unless it has been replaced or deleted since. */
    public void quarantine(long queue, Slot slot) throws IOException {
        QueueIndex known = index.known(queue);
        if (known != null && known.place(slot.position) == MessageIndex.place(slot.segment, slot.offset)) {
            quarantine(queue, slot.position);
        }
    }

    /** Writes the summary of a sealed segment. Any thread. */
    public void writeSummary(Segment sealed) throws IOException {
        disk.replace(
                SegmentSummary.name(sealed.number),
                SegmentSummary.file(sealed.summary.take(), sealed.number, sealed.end()));
    }

    /** Deletes a segment that {@link #compact} gave up. */
    public void discard(Segment segment) throws IOException {
        segment.file.close();
        disk.delete(SegmentSummary.name(segment.number));
        supply.giveBack(segment.file.name());
    }

    /** Closes all files; writes nothing. */
    public void close() throws IOException {
        segments.close();
        if (progress != null) { // It has begun.
            progress.close();
        }
    }
}
