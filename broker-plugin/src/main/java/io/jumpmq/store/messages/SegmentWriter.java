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
    private static final int BUFFER = 256 << 10;

    private static final byte[] PADDING = new byte[Records.ALIGNMENT];

    private final Supply supply;
    private final SegmentSizes sizes;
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

    /** Takes a file for the next segment. */
    SegmentWriter(Supply supply, SegmentSizes sizes, SegmentTable segments, CompactionRoom room, long secret)
            throws IOException {
        this.secret = secret;
        this.supply = supply;
        this.sizes = sizes;
        this.reserved = sizes.reserved();
        this.segments = segments;
        this.room = room;
        this.buffer = ByteBuffer.allocateDirect((int) Math.min(BUFFER, sizes.usualBytes()));
        Segment last = segments.newest();
        long number = last == null ? 1 : last.number + 1;
        this.active = new Segment(number, firstFile(number), secret);
    }

    /** On a full disk the first segment is smaller, so that the node starts and its queues can be drained. */
    private Disk.File firstFile(long number) throws IOException {
        for (long size = sizes.usualBytes(); ; size /= 2) {
            try {
                return supply.take(number, size);
            } catch (NotWrittenException e) {
                if (!sizes.mayHalveFirst(size)) {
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
        assert before == null || before.flushedEnd() == before.end()
                : active + " begins while " + before + " is flushed up to " + before.flushedEnd() + " of "
                        + before.end();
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
     * Prepares for compaction to {@linkplain #beginNote begin} a record, and returns false if there is no room yet.
     *
     * @param savesSpace whether a full segment gives up its unused end, so that copies never take more space than the originals
     */
    boolean makeRoomForCopy(int size, boolean savesSpace) throws IOException {
        if (fits(size + reserved)) {
            return true;
        } else if (isNextFileReady(size + reserved)) {
            if (savesSpace) {
                segments.truncate(active, active.end());
            }
            roll(size + reserved);
            return true;
        }
        return !supply.canPrepare(sizes.fileBytes(size + reserved))
                && (fits(size + sizes.reservedForRanges()) || rollIntoLastSpace(size));
    }

    /**
     * Begins a segment that is just large enough for the oldest one's live records. So compaction can also use space that
     * makes no whole file, as a restart leaves it.
     */
    private boolean rollIntoLastSpace(int size) throws IOException {
        long bytes = Math.max(size, segments.oldest().liveBytes()) + 2L * Segment.HEAD_BYTES + reserved / 2;
        long kept = Math.min(active.unusedBytes(), sizes.reservedForRanges());
        if (supply.spareBytes() + active.unusedBytes() - kept < bytes) {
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
        return stopped
                || ((fits(size + sizes.reservedForRanges()) || isNextFileReady(size))
                        && room.isLeftByNote(active, size));
    }

    /** As {@link #hasRoomForNote}, for a record that may be too large for the reserved space, and so leaves it. */
    boolean hasRoomForTable(int size) throws IOException {
        return hasRoom(size) && room.isLeftByNote(active, size);
    }

    /** As {@link #hasRoomForNote}, for the deletion of a range, which may use the last of the reserve. */
    boolean hasRoomForRange(int size) throws IOException {
        return fits(size) || stopped || isNextFileReady(size);
    }

    private boolean isNextFileReady(int size) throws IOException {
        completeFile(); // Its reserve can then become the next file.
        return supply.isReady(sizes.fileBytes(size));
    }

    private void completeFile() throws IOException {
        empty();
        if (active.file instanceof GrowingFile growing) {
            growing.allocateRest();
        }
    }

    /** Whether this many bytes fit into the active segment. */
    boolean fits(int size) {
        return size <= active.unusedBytes();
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
        assert written > 0 : "a record is appended to " + active + " before begin()";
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
        roll(supply.take(active.number + 1, sizes.fileBytes(needed)));
    }

    /**
     * Switches to a new segment. The old one is flushed first, because recovery accepts a partly written record only in
     * the last segment.
     */
    private void roll(Disk.File file) throws IOException {
        assert written == active.end() : active + " is sealed at " + active.end() + ", but written up to " + written;
        assert !(active.file instanceof GrowingFile growing && growing.isGrowing()) : active + " is sealed, but grows";
        active.flush(written);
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
        assert isWritten() : active + " is committed at " + active.end() + ", but written up to " + written;
        return end();
    }

    /** Whether the file has all appended records. */
    boolean isWritten() {
        return written == active.end();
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
