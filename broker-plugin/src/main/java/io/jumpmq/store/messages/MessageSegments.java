package io.jumpmq.store.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.LogSecret;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.value.ShortString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's message log: a sequence of segments, of which the last is written to. One thread owns it. Other threads may
 * read at a {@link Slot}, and call {@link Commit#flush}, {@link #flushed}, {@link #writeSummary} and {@link #discard}.
 *
 * <p>{@link #find} locates an appended message at once, but the message can be read only after the next {@link #write}.
 * It is durable once that write's {@link Commit} is flushed.
 */
public final class MessageSegments {
    private static final int FLUSHED_SIZE = Records.size(2);

    /** The fraction (1/n) of a segment that is kept for the messages in flight when the disk alarm begins. */
    private static final int IN_FLIGHT_SHARE = 4;

    /** Provides the files for new segments. */
    public interface Supply {
        /** More space than any disk has, to which sizes can still be added. */
        long UNLIMITED = Long.MAX_VALUE / 2;

        /**
         * Returns the file for a new segment, with its header written. Any bytes may follow the header. Writes up to the file's
         * size succeed on a full disk.
         * @throws NotWrittenException if the disk is full
         */
        Disk.File take(long number, long size) throws IOException;

        /** Whether a file of this size is already prepared, so that {@link #take} succeeds even on a full disk. */
        boolean isReady(long size);

        /** The space for further segments: what is allocated for them, and what is free. */
        default long spareBytes() {
            return UNLIMITED;
        }

        /** Whether there is space to prepare a file of this size, beside any that is prepared already. */
        default boolean canPrepare(long size) {
            return true;
        }

        /** Takes back the file of a discarded segment, to delete or reuse it. */
        void giveBack(String name, long size) throws IOException;
    }

    /**
     * The location of a message.
     *
     * @param fate the message's {@link DeliveryState}
     * @param isQuarantined whether the message is known to be unreadable
     * @param content the location of the {@linkplain SharedContents shared content}, if the record is a reference
     */
    public record Slot(
            long queue,
            long position,
            Segment segment,
            long offset,
            int size,
            int bodyBytes,
            int fate,
            boolean isQuarantined,
            @Nullable Slot content) {
        /** The order on disk. */
        public static final Comparator<Slot> BY_PLACE =
                Comparator.comparingLong(slot -> MessageIndex.place(slot.segment, slot.offset));

        /** The size of the records that a read of the message takes. */
        public long readBytes() {
            return content == null ? size : (long) size + content.size;
        }

        public boolean isState() {
            return DeliveryState.mark(fate) == DeliveryState.STATE;
        }

        /** Whether the message is being dead-lettered, and is kept until its target has stored it. */
        public boolean died() {
            return DeliveryState.reason(fate) != null;
        }
    }

    /** The end of a write. {@link #flush} makes the log durable up to there. */
    public record Commit(Segment segment, long end) {
        public void flush() throws IOException {
            segment.flush(end);
        }

        /** Whether a flush of the segment has covered this commit. Thread-safe. */
        public boolean isFlushed() {
            return segment.flushedEnd() >= end;
        }

        public boolean isAfter(Commit other) {
            return MessageIndex.place(segment, end) > MessageIndex.place(other.segment, other.end);
        }
    }

    private final Disk disk;
    private final Supply supply;
    private final SegmentSizes sizes;
    private final SegmentTable segments;
    private final MessageIndex index;
    private final PendingNotes notes;
    private final CompactionRoom room;

    private SegmentWriter writer;
    private FlushProgress progress;
    private Compaction compaction;
    private boolean isKeepingRoom;

    /** The flushed position that the last {@code FLUSHED} record reported: a segment and an offset. */
    private long toldSegment;

    private long toldFlushed;

    @SuppressWarnings("NullAway.Init") // Some fields are set by begin(), before their first use.
    MessageSegments(Disk disk, Supply supply, long segmentBytes) {
        this.disk = disk;
        this.supply = supply;
        this.sizes = new SegmentSizes(segmentBytes);
        this.segments = new SegmentTable(segmentBytes);
        this.index = new MessageIndex(segments);
        this.notes = new PendingNotes(index);
        this.room = new CompactionRoom(segments, index, supply, sizes);
    }

    /**
     * Opens or creates a log.
     *
     * @param segmentBytes the size of new segments
     * @throws DamagedException if flushed data is missing or corrupt
     */
    public static MessageSegments open(Disk disk, Supply supply, long segmentBytes) throws IOException {
        SegmentRecovery found = SegmentRecovery.read(disk, supply, segmentBytes, DamageHandler.REFUSED);
        found.log().begin(found, new SecureRandom()::nextLong);
        return found.log();
    }

    /**
     * Starts writing in a new segment, after recovery has filled this log's index.
     *
     * @param random supplies the {@link LogSecret} if the log has none
     */
    public void begin(SegmentRecovery found, LongSupplier random) throws IOException {
        found.settle();
        AnnotationChecksums.restore(index);
        writer = new SegmentWriter(supply, sizes, segments, room, found.secret(random));
        segments.begin(Manifest.open(disk));
        progress = new FlushProgress(Watermark.open(disk));
        writer.begin();
        compaction = new Compaction(segments, index, writer, room, progress, sizes.usualBytes());
    }

    public MessageIndex index() {
        return index;
    }

    public SegmentTable segments() {
        return segments;
    }

    /** Deletes the messages of these queues. */
    public void delete(Set<Long> deleted) {
        index.queues().stream().filter(deleted::contains).sorted().forEach(this::deleteQueue);
    }

    // Writing.

    /**
     * Prepares to append a message, and returns whether it fits into space that is already allocated. Pending deletions
     * that cover its position are written first: if they came after it in the log, recovery would delete the new
     * message.
     */
    public boolean makeRoom(long queue, Stored message) throws IOException {
        if (notes.precede(queue, message.position())) {
            notes.write(writer);
            if (notes.precede(queue, message.position())) {
                return false;
            }
        }
        int size = bytesToAppend(message);
        boolean hasRoom = writer.hasRoom(size);
        Segment active = writer.active();
        isKeepingRoom =
                hasRoom && !(message.isState() ? room.isLeftByNote(active, size) : room.isLeftByMessage(active, size));
        return hasRoom && !isKeepingRoom;
    }

    /** The most bytes that {@link #append} would now add to the log for a message. */
    public int bytesToAppend(Stored message) {
        if (!SharedContents.isShared(message)) {
            return Records.messageSize(message, ShortString.MAX_BYTES);
        }
        boolean isStored = index.contents().find(message.message()) != Records.NO_CONTENT;
        return Records.referenceSize(message) + (isStored ? 0 : Records.messageSize(message, ShortString.MAX_BYTES));
    }

    /** Whether the last {@link #makeRoom} has failed because compaction needs the remaining space. */
    public boolean isKeepingRoom() {
        return isKeepingRoom;
    }

    /** Appends a message, after {@link #makeRoom}. It replaces a message at its position, also a quarantined one. */
    public void append(long queue, Stored stored) throws IOException {
        assert queue != Records.CONTENTS : "a queue has the id of the shared contents";
        if (SharedContents.isShared(stored)) {
            appendReference(queue, stored);
        } else {
            appendWhole(queue, stored, 0);
        }
    }

    /** @param bytesAfter the size of a record that must fit into the same segment */
    private void appendWhole(long queue, Stored stored, int bytesAfter) throws IOException {
        Message message = stored.message();
        int state = DeliveryState.of(stored);
        byte[] exchange = message.exchange().getBytes(UTF_8);
        int size = Records.messageSize(stored, exchange.length);
        int body = message.body().length;
        ByteBuffer out = writer.beginMessage(size + bytesAfter, body);
        int at = out.position();
        Records.putMessageHead(out, queue, stored, state, exchange);
        long checksum = stored.annotated() ? Records.headChecksum(out, at, out.position() - at) : Inventory.NO_CHECKSUM;
        long offset = writer.endRecord(message.body());
        appended(queue, stored, state, offset, size, checksum, Records.NO_CONTENT);
    }

    private void appendReference(long queue, Stored stored) throws IOException {
        int size = Records.referenceSize(stored);
        long content = index.contents().find(stored.message());
        if (content == Records.NO_CONTENT) {
            content = index.contents().add(stored.message());
            appendWhole(Records.CONTENTS, new Stored(content, stored.message(), Long.MAX_VALUE, 0, null), size);
        }
        int state = DeliveryState.of(stored);
        Records.putReference(writer.beginMessage(size), queue, stored, state, content);
        appended(queue, stored, state, writer.endRecord(), size, Inventory.NO_CHECKSUM, content);
    }

    /** Adds a record of the active segment to the index, and to the segment's summary. */
    private void appended(long queue, Stored stored, int state, long offset, int size, long checksum, long content) {
        long position = stored.position();
        int body = stored.message().bodyBytes();
        boolean isNew = index.put(queue, position, writer.active(), offset, size, body);
        index.of(queue).appended(stored, state, checksum, isNew);
        if (!isNew || content != Records.NO_CONTENT) {
            index.contents().refer(queue, position, content);
        }
        if (!isNew) {
            index.quarantine().remove(queue, position);
        }
        if (stored.persistent()) {
            SegmentSummary.message(
                    writer.active().summary, queue, position, offset, size, body, state, stored.bucket());
            SegmentSummary.reference(writer.active().summary, content);
        }
    }

    /**
     * Replaces an elastic queue's assignment of buckets to members. The next {@link #write} that has space for the
     * table writes it.
     */
    public void saveTable(long queue, byte[] table) {
        index.of(queue); // Registers the queue, so that deleting it deletes the table.
        index.tables().save(queue, table);
    }

    /**
     * Records how far a replica has caught up with its leader. The record is written after the pending deletions and
     * state changes.
     */
    public void saveProgress(long queue, Progress reached) {
        index.of(queue); // Registers the queue, so that deleting it deletes the progress.
        index.progress().save(queue, reached);
    }

    /** Deletes a message if it exists. */
    public void delete(long queue, long position) {
        if (index.remove(queue, position)) {
            notes.add(queue, position);
        }
    }

    /**
     * Deletes a queue's messages in a range of positions. The deletion is written after earlier range deletions, and
     * before any message that is appended later.
     */
    public void deleteRange(long queue, long first, long last) {
        if (index.removeRange(queue, first, last)) {
            notes.addRange(queue, first, last);
            compaction.purged();
        }
    }

    /** Deletes a queue with all its messages. */
    public void deleteQueue(long queue) {
        index.removeQueue(queue);
        notes.add(queue);
        compaction.purged();
    }

    /** Whether the deletion of a queue waits for the next {@link #write}, or for disk space. */
    public boolean hasUnwrittenQueueDeletions() {
        return notes.hasQueueDeletions();
    }

    /** Sets a message's delivery count and dead-letter reason, if the message exists. */
    public void returned(long queue, long position, int state) {
        if (index.contains(queue, position)) {
            index.of(queue).returned(position, state);
            notes.addState(queue, position);
        }
    }

    /** Appends the pending deletions and state changes. Returns false if the disk lacks space for some of them. */
    public boolean appendNotes() throws IOException {
        notes.write(writer);
        return notes.isEmpty();
    }

    /**
     * Records each queue's last delivered position and a clean shutdown, on which the next start may rely. Flushes the
     * log even if those records do not fit.
     *
     * @return false if the disk is full, in which case the next start recovers as after a crash
     */
    public boolean stop(Map<Long, Long> seen) throws IOException {
        write(); // Writes any FLUSHED record now, because nothing may follow the STOPPED record.
        writer.stop();
        boolean inOrder = true;
        try {
            noteStop(seen);
        } catch (NotWrittenException e) {
            inOrder = false;
        }
        writer.write();
        Commit end = writer.end();
        end.flush();
        flushed(end);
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
     * Writes everything that was appended or deleted since the last call.
     *
     * @return the commit to flush for durability; null if there was nothing to write, and after {@link #stop}
     */
    public @Nullable Commit write() throws IOException {
        if (writer.isStopped()) {
            return null;
        }
        assert index.contents().isCountedRight() : "a shared content has a wrong count of references";
        notes.write(writer);
        index.tables().write(writer);
        noteFlushed();
        return writer.write();
    }

    /** Whether all appended records are written, so that other threads can read them. */
    public boolean isWritten() {
        return writer.isWritten();
    }

    private void noteFlushed() throws IOException {
        Segment active = writer.active();
        long flushed = progress.endIn(active);
        long told = toldSegment == active.number ? toldFlushed : 0;
        assert told <= flushed && flushed <= active.flushedEnd()
                : active + " is flushed up to " + active.flushedEnd() + ", but reports " + flushed + " after " + told;
        // A FLUSHED record tells recovery how far the log was flushed. Write one if other data has been flushed since
        // the previous FLUSHED record, and if it fits into the segment that it describes.
        if (flushed > told + FLUSHED_SIZE && writer.fits(FLUSHED_SIZE)) {
            toldSegment = active.number;
            toldFlushed = flushed;
            writer.beginNote(FLUSHED_SIZE)
                    .put(Records.FLUSHED)
                    .putLong(active.salt())
                    .putLong(flushed);
            writer.endRecord();
        }
    }

    /** How many bytes the flush of a commit would make durable. */
    public long unflushedBytes(Commit commit) {
        return commit.end - progress.endIn(commit.segment);
    }

    /** Records that a commit has been flushed. Thread-safe. */
    public void flushed(Commit commit) throws IOException {
        progress.flushed(commit);
    }

    /**
     * Locates the next messages of a queue with these priorities, from a position on. Returns at least one if any
     * matches.
     */
    public List<Slot> find(long queue, long from, Priorities priorities, int maxMessages, int maxBytes) {
        return index.find(
                queue,
                from,
                (mark, priority, isExact) -> mark != DeliveryState.STATE && priorities.contains(priority),
                maxMessages,
                maxBytes);
    }

    /** As {@link #find}, for messages of all priorities and for the records that hold a queue's internal state. */
    public List<Slot> findAll(long queue, long from, int maxMessages, int maxBytes) {
        return index.find(queue, from, (mark, priority, isExact) -> true, maxMessages, maxBytes);
    }

    // Compaction and unreadable messages.

    /** Whether so little space is left for messages that publishers must stop, so that those in flight still fit. */
    public boolean isShortOfRoom() {
        return !room.isLeftByMessage(writer.active(), (int) (sizes.usualBytes() / IN_FLIGHT_SHARE));
    }

    /** How much space compaction needs outside the log's files. */
    public long compactionRoomBytes() {
        return room.bytesOutside(writer.active());
    }

    /** See {@link Compaction#run}. */
    public @Nullable Segment compact(long missingBytes, long nowNanos) throws IOException {
        Segment obsolete = compaction.run(missingBytes, nowNanos);
        index.contents().quarantineReferences();
        return obsolete;
    }

    /** Whether the last step of compaction has copied or removed something, so that the next should follow at once. */
    public boolean isCompacting() {
        return compaction.hasProgressed();
    }

    /** Quarantines a queue's own record of a message; see {@link Compaction#quarantine}. */
    public boolean quarantine(long queue, long position) throws IOException {
        return compaction.quarantine(queue, position);
    }

    /**
     * Quarantines the records that could not be read at these slots, unless they have been replaced or deleted since. A shared
     * content takes all messages that refer to it along.
     */
    public void quarantine(List<Slot> unreadable) throws IOException {
        for (Slot slot : unreadable) {
            QueueIndex known = index.known(slot.queue);
            if (known != null && known.place(slot.position) == MessageIndex.place(slot.segment, slot.offset)) {
                quarantine(slot.queue, slot.position);
            }
        }
        index.contents().quarantineReferences();
    }

    /** Writes the {@link SegmentSummary} of a full segment. Any thread may call this. */
    public void writeSummary(Segment sealed) throws IOException {
        disk.replace(
                SegmentSummary.name(sealed.number),
                SegmentSummary.file(sealed.summary.take(), sealed.number, sealed.end()));
    }

    /** Deletes a segment that {@link #compact} has returned. */
    public void discard(Segment segment) throws IOException {
        assert segment.liveBytes() == 0 : segment + " may be reused, but has " + segment.liveBytes() + " live bytes";
        segment.file.close();
        disk.delete(SegmentSummary.name(segment.number));
        supply.giveBack(segment.file.name(), segment.capacity());
    }

    /** Closes all files without writing. */
    public void close() throws IOException {
        segments.close();
        if (progress != null) { // Null before begin().
            progress.close();
        }
    }
}
