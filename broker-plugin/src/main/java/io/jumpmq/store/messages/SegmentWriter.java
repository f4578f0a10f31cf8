package io.jumpmq.store.messages;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FlushFailedException;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.store.messages.MessageSegments.Supply;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Appends records to the newest segment, and starts a new segment when that is full. */
final class SegmentWriter {
    /**
     * The most space in a segment that is reserved for records other than messages, so that deletions fit when messages
     * do not.
     */
    private static final int MAX_RESERVE = 1 << 20;

    private static final int RESERVED_SHARE = 16;

    /**
     * The fraction (1/n) of a segment's reserved space that only range deletions, as of a purge, may use. Such a
     * deletion must be written before the segments that it empties are deleted, or a crash could bring back some of its
     * messages without the others.
     */
    private static final int RANGE_SHARE = 4;

    /** The fraction (1/n) of a segment's size that the catalog and the node's other files may still take from the free space. */
    private static final int OTHER_FILES_SHARE = 16;

    private static final int MIN_FIRST_BYTES = 512 << 10;
    private static final int BUFFER = 256 << 10;

    private static final byte[] PADDING = new byte[Records.ALIGNMENT];

    private final Supply supply;
    private final long segmentBytes;
    private final int reserved;
    private final SegmentTable segments;
    private final CompactionRoom room;
    private final long secret;
    private final Records records = new Records();

    private Segment active;
    private ByteBuffer buffer;

    /** The buffer offset of the record that is being built. */
    private int start;

    /** The file offset of the buffer's first byte. */
    private long written;

    /** Whether a record has been appended since the last {@link #write}. */
    private boolean hasNewRecords;

    private boolean stopped;

    /** Takes a file for the next segment. The caller must then call {@link #begin}. */
    SegmentWriter(Supply supply, long segmentBytes, SegmentTable segments, CompactionRoom room, long secret)
            throws IOException {
        this.secret = secret;
        this.supply = supply;
        this.segmentBytes = segmentBytes;
        this.reserved = (int) Math.min(MAX_RESERVE, segmentBytes / RESERVED_SHARE);
        this.segments = segments;
        this.room = room;
        this.buffer = ByteBuffer.allocateDirect((int) Math.min(BUFFER, segmentBytes));
        Segment last = segments.newest();
        long number = last == null ? 1 : last.number + 1;
        this.active = new Segment(number, firstFile(number), secret);
    }

    /** On a full disk the first segment is smaller, so that the node starts and its queues can be drained. */
    private Disk.File firstFile(long number) throws IOException {
        for (long size = segmentBytes; ; size /= 2) {
            try {
                return supply.take(number, size);
            } catch (NotWrittenException e) {
                if (size / 2 < Math.min(MIN_FIRST_BYTES, 2L * reserved)) {
                    throw e;
                }
            }
        }
    }

    /** Adds the writer's first segment to the log. */
    void begin() throws IOException {
        Segment before = segments.newest();
        segments.add(active);
        begin(before);
    }

    private void begin(@Nullable Segment before) {
        written = Segment.SECRET_AT;
        start = buffer.putLong(secret).position();
        buffer.position(start + Records.ENVELOPE);
        buffer.put(Records.START)
                .putLong(before == null ? 0 : before.number)
                .putLong(before == null ? 0 : before.end());
        endRecord();
    }

    /** The segment that is written to. */
    Segment active() {
        return active;
    }

    /** Marks the start of a shutdown. The few records that are still written may then use any free disk space. */
    void stop() {
        stopped = true;
    }

    boolean isStopped() {
        return stopped;
    }

    /** Whether a message of this size fits into space that is already allocated. */
    boolean hasRoom(int size) throws IOException {
        return fits(size + reserved) || isNextFileReady(size + reserved);
    }

    /**
     * Whether a message of this size leaves the {@link CompactionRoom}. Only whole files count, because they are allocated
     * in advance, where another program cannot take them. Other records use some of the room meanwhile.
     */
    boolean messageLeavesRoom(int size) {
        return leavesRoom(size + reserved, segmentBytes);
    }

    /** Whether a record that consumers need leaves the {@link CompactionRoom}. Most free space counts too. */
    boolean noteLeavesRoom(int size) {
        return leavesRoom(size, segmentBytes / OTHER_FILES_SHARE);
    }

    /** Whether even deletions have to wait, or soon will, because compaction needs the remaining space. */
    boolean isHoldingNotes() {
        return !noteLeavesRoom(reserved / RANGE_SHARE);
    }

    /** @param ignoredBytes how much of the space beyond whole files does not count */
    private boolean leavesRoom(int size, long ignoredBytes) {
        boolean fits = fits(size);
        long inFile = fits ? unusedBytes() : fileBytes(size);
        long outside = supply.spareBytes() - (fits ? 0 : inFile);
        long counted = outside - Math.min(ignoredBytes, Math.floorMod(outside, segmentBytes));
        return (fits && segments.count() == 1) || room.isLeftBy(counted + inFile - size - reserved);
    }

    /** Whether the space suffices for copies of this many bytes. */
    boolean hasSpaceForCopies(long bytes) {
        return unusedBytes() + supply.spareBytes() >= bytes + reserved / RANGE_SHARE;
    }

    /** Prepares for compaction to {@linkplain #beginNote begin} a record, and returns false if there is no room yet. */
    boolean makeRoomForCopy(int size) throws IOException {
        if (fits(size + reserved)) {
            return true;
        } else if (isNextFileReady(size + reserved)) {
            roll(size + reserved);
            return true;
        }
        return !supply.canPrepare(fileBytes(size + reserved))
                && (fits(size + reserved / RANGE_SHARE) || rollIntoLastSpace(size));
    }

    /**
     * Begins a segment that is just large enough for the oldest one's live records. So compaction can also use space that
     * makes no whole file, as a restart leaves it.
     */
    private boolean rollIntoLastSpace(int size) throws IOException {
        long bytes = Math.max(size, segments.oldest().liveBytes()) + 2L * Segment.HEAD_BYTES + reserved / 2;
        long kept = Math.min(unusedBytes(), reserved / RANGE_SHARE);
        if (supply.spareBytes() + unusedBytes() - kept < bytes) {
            return false;
        }
        segments.truncate(active, active.end() + kept);
        Disk.File file;
        try {
            file = supply.take(active.number + 1, bytes);
        } catch (FlushFailedException e) {
            throw e;
        } catch (IOException e) {
            return false; // The supply has logged that it cannot create files, and compaction tries again.
        }
        roll(file);
        return true;
    }

    /**
     * Whether a record other than a message, such as a deletion, fits into space that is already allocated: the current
     * segment, or a file that is prepared for the next one.
     */
    boolean hasRoomForNote(int size) throws IOException {
        return stopped || ((fits(size + reserved / RANGE_SHARE) || isNextFileReady(size)) && noteLeavesRoom(size));
    }

    /** As {@link #hasRoomForNote}, for the deletion of a range, which may use the last of the reserve. */
    boolean hasRoomForRange(int size) throws IOException {
        return fits(size) || stopped || isNextFileReady(size);
    }

    private boolean isNextFileReady(int size) throws IOException {
        completeFile(); // Its reserve can then become the next file.
        return supply.isReady(fileBytes(size));
    }

    private void completeFile() throws IOException {
        empty();
        if (active.file instanceof GrowingFile growing) {
            growing.allocateRest();
        }
    }

    /** Whether this many bytes fit into the active segment. */
    boolean fits(int size) {
        return size <= unusedBytes();
    }

    private long unusedBytes() {
        return active.capacity() - active.end();
    }

    /** The size of a new segment file that can hold this many bytes. */
    private long fileBytes(int needed) {
        return Math.max(segmentBytes, needed + 2L * Segment.HEAD_BYTES + reserved);
    }

    /**
     * Begins a message's record, in a new segment if necessary. The caller writes the payload and then calls {@link
     * #endRecord}.
     */
    ByteBuffer beginMessage(int size) throws IOException {
        return beginMessage(size, 0);
    }

    /**
     * As {@link #beginMessage(int)}, for a record whose body is passed to {@link #endRecord(byte[])} instead of being
     * written to the buffer.
     */
    ByteBuffer beginMessage(int size, int bodyBytes) throws IOException {
        return beginRecord(size + reserved, size - bodyBytes);
    }

    /** As {@link #beginMessage}, for a record that may use the segment's reserved space. */
    ByteBuffer beginNote(int size) throws IOException {
        return beginRecord(size, size);
    }

    private ByteBuffer beginRecord(int inSegment, int inBuffer) throws IOException {
        if (!fits(inSegment)) {
            roll(inSegment);
        }
        if (buffer.remaining() < inBuffer) {
            empty();
            if (buffer.capacity() < inBuffer) {
                buffer = ByteBuffer.allocateDirect(inBuffer);
            }
        }
        start = buffer.position();
        return buffer.position(start + Records.ENVELOPE);
    }

    /**
     * Ends a record.
     *
     * @return its offset in the segment
     */
    long endRecord() {
        long offset = active.end();
        records.seal(buffer, start, active.salt(), offset);
        hasNewRecords = true;
        active.appended(buffer.position() - start);
        return offset;
    }

    /** As {@link #endRecord()}, after a body that may be larger than the buffer. */
    long endRecord(byte[] body) throws IOException {
        long offset = active.end();
        int length = buffer.position() - start + body.length;
        records.sealWithBody(buffer, start, body, active.salt(), offset);
        hasNewRecords = true;
        put(body, body.length);
        put(PADDING, Records.padded(length) - length);
        active.appended(Records.padded(length));
        return offset;
    }

    private void put(byte[] bytes, int length) throws IOException {
        int from = 0;
        while (length - from > buffer.remaining()) {
            int part = buffer.remaining();
            buffer.put(bytes, from, part);
            from += part;
            empty();
        }
        buffer.put(bytes, from, length - from);
    }

    private void roll(int needed) throws IOException {
        completeFile();
        roll(supply.take(active.number + 1, fileBytes(needed)));
    }

    /**
     * Switches to a new segment. The old one is flushed first, because recovery accepts a partly written record only in
     * the last segment.
     */
    private void roll(Disk.File file) throws IOException {
        active.file.flush();
        Segment before = active;
        if (!room.isLeftBy(file.size() + supply.spareBytes() - reserved)) {
            segments.truncate(before, before.end()); // Otherwise each copied segment would lose a little of the room.
        }
        segments.addSealed(before);
        active = new Segment(before.number + 1, file, secret);
        segments.add(active);
        begin(before);
    }

    /**
     * Writes the buffered records to the file.
     *
     * @return the commit to flush for durability; null if there were no records
     */
    @Nullable Commit write() throws IOException {
        if (!hasNewRecords) {
            return null;
        }
        hasNewRecords = false;
        empty();
        return end();
    }

    /** The current end of the log. */
    Commit end() {
        return new Commit(active, active.end());
    }

    private void empty() throws IOException {
        if (buffer.position() > 0) {
            int length = buffer.position();
            active.file.write(buffer.flip(), written);
            written += length;
            if (buffer.capacity() > BUFFER) {
                buffer = ByteBuffer.allocateDirect(BUFFER);
            }
            buffer.clear();
        }
    }
}
