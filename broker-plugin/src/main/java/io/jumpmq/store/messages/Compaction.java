package io.jumpmq.store.messages;

import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import io.jumpmq.store.messages.MessageSegments.Commit;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reclaims the disk space of deleted messages. Only the oldest segment is ever removed, so a deletion record never
 * disappears before the message that it deletes. If that segment still has live (undeleted) messages, it is removed
 * only when the log holds more deleted than live data; its live records are then first copied to the end of the log.
 * The log therefore takes at most twice the live data plus two segments. While the disk is full, less deleted data
 * suffices. Unreadable records are copied unchanged.
 *
 * <p><b>States.</b> Each {@link #run} advances the oldest segment, unless that segment is being written to.
 *
 * <ol>
 *   <li><i>Waiting:</i> it has live records, and copying them would gain too little.
 *   <li><i>Copying</i> ({@link #carrying} is set): each run copies about {@link #CARRY_BYTES}, so that other writes
 *       get their turn. A lack of space or a failed read suspends the copy, but the gain is not judged again.
 *   <li><i>Empty</i> ({@link #emptyThrough} includes it): copies or consumers have left no live message. Its assignment
 *       tables and replica progress are copied, and it stays until the log is flushed up to {@link #emptied}.
 *   <li><i>Removed:</i> the manifest no longer lists it, and the caller disposes of its file.
 * </ol>
 *
 * <p><b>Threads.</b> Only the thread that appends to the log uses this class, so no message is deleted or replaced
 * while its record is being copied. Other threads change only the {@link FlushProgress} and the spare space.
 *
 * <p><b>Races.</b>
 *
 * <ul>
 *   <li>A message can be deleted or replaced between two runs. A record is therefore copied only if the index still
 *       points to it, and the copy gets the delivery count that the index has at that time.
 *   <li>The power can fail at any step. The original stays until its copy is flushed, and recovery lets the later of
 *       the two records count.
 *   <li>A reading thread can still hold a location in a removed segment. The file therefore stays open, and the caller
 *       discards it only after the reads in flight.
 *   <li>The flushing thread never flushes a discarded file. It flushes commits in order, and has already passed
 *       {@link #emptied}, which lies in a later segment.
 * </ul>
 */
final class Compaction {
    private static final int CARRY_BYTES = 1 << 20;

    /** On a full disk, compaction prefers to wait until it copies at most this many live bytes for each byte that it frees. */
    private static final int MAX_COPIES = 16;

    /** It stops waiting for that once as much is deleted as consumers would delete in this time. */
    private static final int MAX_GATHER_SECONDS = 600;

    /** A segment's header, or the records that one step of copying adds, take less than this. No copy frees them. */
    private static final int OVERHEAD_BYTES = 128;

    /** On a full disk, compaction does not run for less than this fraction (1/n) of a segment. */
    private static final int MIN_GAIN_SHARE = 4;

    /** On a full disk, compaction leaves its work to consumers that would do it within this time. */
    private static final int MAX_WAIT_SECONDS = 30;

    /** An assertion searches the whole index only in a log of at most this many segments, which bounds its cost. */
    private static final int MAX_SEARCHED_SEGMENTS = 16;

    private final DrainRate oldestDrain = new DrainRate(2);

    /** Its window is long, so that a consumer counts while it works on a job. */
    private final DrainRate logDrain = new DrainRate(15);

    private final SegmentTable segments;
    private final MessageIndex index;
    private final SegmentWriter writer;
    private final CompactionRoom room;
    private final FlushProgress progress;
    private final long segmentBytes;

    /**
     * The number of the segment that was being written to when a read of the oldest segment failed. The read is retried
     * once writing has moved on to a new segment.
     */
    private long unreadable;

    /** The scan of the oldest segment, while its live records are being copied. */
    private @Nullable SegmentScan carrying;

    /**
     * The segments up to this number have no live records. They may be deleted once the log is flushed up to {@link
     * #emptied}, which is where it ended when they were found to be empty.
     */
    private long emptyThrough;

    private @Nullable Commit emptied;
    private boolean hasProgressed;

    /** Whether compaction has begun to copy because of the disk alarm. */
    private boolean isEndingAlarm;

    Compaction(
            SegmentTable segments,
            MessageIndex index,
            SegmentWriter writer,
            CompactionRoom room,
            FlushProgress progress,
            long segmentBytes) {
        this.segments = segments;
        this.index = index;
        this.writer = writer;
        this.room = room;
        this.progress = progress;
        this.segmentBytes = segmentBytes;
    }

    /**
     * Does one step of compaction.
     * @param missingBytes how much more free space would end the disk alarm; 0 without an alarm
     * @return an obsolete segment, which may be deleted once no read uses it; null if there is none
     */
    @Nullable Segment run(long missingBytes, long nowNanos) throws IOException {
        Segment oldest = segments.oldest();
        hasProgressed = false;
        oldestDrain.measure(oldest.liveBytes(), nowNanos);
        logDrain.measure(index.liveBytes(), nowNanos);
        if (oldest == writer.active()) {
            return null;
        }
        long rewritten = index.tables().bytes() + index.progress().bytes();
        if (oldest.liveBytes() > 0) {
            if (carrying == null && !isWorthCopying(index.liveBytes() + rewritten, missingBytes)) {
                return null;
            }
            long before = oldest.liveBytes();
            carry(oldest);
            hasProgressed = oldest.liveBytes() < before;
            oldestDrain.skip(oldest.liveBytes());
        } else if (segments.diskBytes() <= 2 * rewritten) {
            return null; // Copying the assignment tables and replica progress would free nothing.
        }
        if (oldest.liveBytes() > 0 || !isFlushedAsEmpty(oldest)) {
            return null;
        }
        assert emptied != null && emptied.isFlushed() && emptied.segment().number > oldest.number
                : oldest + " is removed before the log is flushed up to " + emptied;
        assert index.isBalanced()
                : "the log has " + index.liveBytes() + " live bytes, its segments " + segments.sum(Segment::liveBytes);
        assert segments.count() > MAX_SEARCHED_SEGMENTS
                        || index.recordsIn(oldest, 0, oldest.end()).isEmpty()
                : oldest + " is removed with " + index.recordsIn(oldest, 0, oldest.end());
        carrying = null;
        segments.remove(oldest);
        hasProgressed = true;
        return oldest;
    }

    /** Notes that a purge or the deletion of a queue has lowered the live bytes. Unlike consumers, it will not continue. */
    void purged() {
        logDrain.skip(index.liveBytes());
    }

    /** Whether the last {@link #run} has copied records, or has removed a segment. */
    boolean hasProgressed() {
        return hasProgressed;
    }

    private boolean isWorthCopying(long liveBytes, long missingBytes) {
        isEndingAlarm = missingBytes > 0 && helpsDuringAlarm(liveBytes, missingBytes);
        return isEndingAlarm || segments.diskBytes() > 2 * liveBytes + 2 * segmentBytes;
    }

    private boolean helpsDuringAlarm(long liveBytes, long missingBytes) {
        long overheadBytes = segments.count() * (2 + segmentBytes / CARRY_BYTES) * OVERHEAD_BYTES;
        long deletedBytes = segments.sum(Segment::end) - liveBytes - overheadBytes;
        if (deletedBytes < segmentBytes / MIN_GAIN_SHARE || consumersFreeAsMuchSoon(deletedBytes)) {
            return false;
        }
        // Space is freed in whole files, so a segment less than the missing space may suffice. Once copies have begun,
        // they take free space themselves for a while.
        boolean mayEndAlarm = isEndingAlarm || deletedBytes >= missingBytes - segmentBytes;
        return (mayEndAlarm && isEnoughDeleted(deletedBytes, liveBytes)) || room.isHoldingNotes(writer.active());
    }

    /** While consumers delete more, waiting lets one pass of copies free more. Without them, it would only block publishers. */
    private boolean isEnoughDeleted(long deletedBytes, long liveBytes) {
        return deletedBytes >= Math.min(liveBytes / MAX_COPIES, logDrain.bytesPerSecond() * MAX_GATHER_SECONDS);
    }

    /**
     * Whether consumers, at their measured rate, soon empty the oldest segment and then free as much as is deleted in the
     * others. Copies of what they take next would leave a gap at the end of the log, which only a copy of the whole log frees.
     */
    private boolean consumersFreeAsMuchSoon(long deletedBytes) {
        Segment oldest = segments.oldest();
        long deletedElsewhere = deletedBytes - (oldest.end() - oldest.liveBytes());
        return oldestDrain.bytesPerSecond() * MAX_WAIT_SECONDS >= oldest.liveBytes() + Math.max(0, deletedElsewhere);
    }

    /**
     * Whether a segment without live messages can be deleted safely. The records that emptied it must be flushed first:
     * the newer copies of its messages, and range deletions. Any assignment tables and replica progress that the
     * segment still holds are copied to the end of the log here, and must be flushed too.
     */
    private boolean isFlushedAsEmpty(Segment oldest) throws IOException {
        if (emptied == null || emptyThrough < oldest.number) {
            for (Segment segment : segments.all()) {
                if (segment.liveBytes() > 0 || segment == writer.active()) {
                    break;
                }
                emptyThrough = segment.number;
            }
            index.progress().carry(emptyThrough, writer);
            index.tables().carry(emptyThrough, writer);
            emptied = writer.end();
        }
        return progress.covers(emptied);
    }

    /** Copies some of the oldest segment's live records to the end of the log. */
    private void carry(Segment oldest) throws IOException {
        Segment into = writer.active();
        // A copy that cannot be finished would free nothing, and take the space that the next start needs.
        if (unreadable == into.number || !room.takesCopies(into, oldest.liveBytes())) {
            return;
        }
        SegmentScan scan = carrying;
        if (scan == null) {
            scan = oldest.scan(Segment.HEAD_BYTES, oldest.end());
            carrying = scan;
        }
        long begun = into.end();
        while (writer.active() == into && into.end() - begun < CARRY_BYTES && oldest.liveBytes() > 0) {
            if (!carryNext(oldest, scan)) {
                // The disk is full or a read has failed, so resume from this record later.
                carrying = oldest.scan(scan.offset(), oldest.end());
                break;
            }
        }
    }

    private boolean carryNext(Segment oldest, SegmentScan scan) throws IOException {
        boolean isWhole;
        long gapEnd;
        try {
            isWhole = scan.next();
            gapEnd = isWhole || !scan.skip() ? oldest.end() : scan.nextOffset();
        } catch (IOException e) {
            unreadable = writer.active().number;
            return false;
        }
        return isWhole ? carry(oldest, scan) : quarantine(oldest, scan.offset(), gapEnd);
    }

    /** Copies a record if it is the current record of a live message. Returns false if there is no room for that. */
    private boolean carry(Segment from, SegmentScan scan) throws IOException {
        if (scan.type() != Records.MESSAGE && scan.type() != Records.REFERENCE && scan.type() != Records.DAMAGED) {
            return true;
        }
        ByteBuffer in = scan.buffer();
        int at = scan.payloadAt();
        boolean persistent = (in.get(at + 1) & Records.PERSISTENT) != 0;
        long queue = in.getLong(at + 2);
        long position = in.getLong(at + 10);
        QueueIndex known = index.known(queue);
        if (known == null || known.place(position) != MessageIndex.place(from, scan.offset())) {
            return true;
        }
        int size = scan.size();
        if (!writer.makeRoomForCopy(size, isEndingAlarm)) {
            return false;
        }
        int bodyBytes = known.bodyBytes(position);
        int deliveries = known.deliveryCount(position);
        int bucket = known.bucket(position);
        ByteBuffer out = writer.beginNote(size);
        int payloadAt = out.position();
        out.put(in.slice(at, scan.length()));
        if (scan.type() != Records.DAMAGED) {
            Records.putState(out, payloadAt, deliveries);
        }
        long offset = writer.endRecord();
        Segment into = writer.active();
        index.put(queue, position, into, offset, size, bodyBytes);
        if (!persistent) {
            return true;
        } else if (scan.type() == Records.DAMAGED) {
            SegmentSummary.damaged(
                    into.summary, index.quarantineOf(queue).get(queue, position), offset, size, bodyBytes, bucket);
        } else {
            SegmentSummary.message(into.summary, queue, position, offset, size, bodyBytes, deliveries, bucket);
        }
        SegmentSummary.reference(into.summary, known.content(position));
        return true;
    }

    // Unreadable messages.

    /**
     * Quarantines all messages in a corrupt range of a segment.
     *
     * @return whether all of them could be copied
     */
    private boolean quarantine(Segment segment, long from, long to) throws IOException {
        boolean done = true;
        for (DamagedMessage message : index.recordsIn(segment, from, to)) {
            done &= quarantine(message.queue(), message.position());
        }
        if (done && to >= segment.end() && segment.liveBytes() > 0 && from > Segment.HEAD_BYTES) {
            return quarantine(segment, Segment.HEAD_BYTES, to); // Also any live message that the scan missed.
        }
        return done;
    }

    /**
     * Quarantines an unreadable message, and copies its raw bytes to the end of the log so that its segment can be
     * deleted.
     *
     * @return whether the bytes were copied; the message is marked as damaged in either case
     */
    boolean quarantine(long queue, long position) throws IOException {
        QueueIndex known = index.known(queue);
        long place = known == null ? QueueIndex.NOWHERE : known.place(position);
        Segment from = segments.get(place >>> Integer.SIZE);
        if (known == null || place == QueueIndex.NOWHERE || from == null) {
            return true; // The message has been deleted meanwhile.
        }
        int body = known.bodyBytes(position);
        long offset = MessageIndex.offset(place);
        index.quarantineOf(queue).add(new DamagedMessage(queue, position, from.file.name(), offset));
        byte[] raw = raw(from, offset, known.size(position));
        if (raw == null) {
            unreadable = writer.active().number; // The record stays in place, because a later read may succeed.
            return false;
        }
        int bucket = known.bucket(position);
        long content = known.content(position);
        int size = Records.damagedSize(raw.length, bucket, content);
        if (!writer.makeRoomForCopy(size, isEndingAlarm)) {
            return false;
        }
        DamagedMessage message = index.quarantineOf(queue).get(queue, position);
        Records.putDamaged(writer.beginNote(size), message, body, bucket, content, raw);
        long copiedTo = writer.endRecord();
        index.put(queue, position, writer.active(), copiedTo, size, body);
        SegmentSummary.damaged(writer.active().summary, message, copiedTo, size, body, bucket);
        SegmentSummary.reference(writer.active().summary, content);
        return true;
    }

    /** Reads the raw bytes of a corrupt record; null if the read fails. */
    private static byte @Nullable [] raw(Segment segment, long offset, int size) {
        ByteBuffer raw = ByteBuffer.allocate(size);
        try {
            segment.file.read(raw, offset);
            return raw.array();
        } catch (IOException e) {
            return null;
        }
    }
}
