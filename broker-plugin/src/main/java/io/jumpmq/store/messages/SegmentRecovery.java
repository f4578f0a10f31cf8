package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.LogSecret;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import io.jumpmq.store.format.Watermark;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the files of the message log and rebuilds its index. Reading changes no file, so node startup and the offline
 * store check see the same state.
 *
 * <p><b>States.</b>
 *
 * <ol>
 *   <li><i>Reading:</i> {@link #read} opens the manifest's segments, takes each one's end from the next one's first
 *       record, and applies their summaries or records in order. Each problem goes to the {@link DamageHandler}. At a
 *       start the handler throws; in a check it returns, and reading continues with whatever is intact.
 *   <li><i>Read:</i> the index is complete. A check now calls {@link #close}. A repair may call {@link #flushTail}, and
 *       a migration {@link #adopt}. A start may call {@link #freeSpace} before it writes its other files.
 *   <li><i>Settled:</i> {@link #settle} has deleted the obsolete files, cut off a torn end and flushed the last
 *       segment. Only a log without damage gets here, and writing continues in a new segment.
 * </ol>
 *
 * <p>An invalid record is a torn write only in the last segment, and only beyond the data that is known to be flushed,
 * by the {@link Watermark} or by a later {@code FLUSHED} record. Anywhere else it is damage.
 *
 * <p><b>Threads.</b> One thread at a time uses this class, before the store's own threads start.
 *
 * <p><b>Races.</b> They are with the previous process, whose last writes may be only in the page cache.
 *
 * <ul>
 *   <li>A power loss could bring back an older manifest, which lists a file that this start has deleted. The manifest
 *       is therefore written again and flushed before an obsolete file is deleted.
 *   <li>Records that can be read need not be on disk, and after a failed flush another flush would not write them.
 *       {@link #flushTail} therefore writes them again, before a new segment can refer to their end.
 *   <li>Linux can drop such records from its cache between the read and that write. They are therefore checked once
 *       more afterwards, and the start fails if they have changed.
 * </ul>
 */
public final class SegmentRecovery {
    private static final int COPY_BYTES = 1 << 20;

    private final Disk disk;
    private final List<String> names;
    private final DamageHandler damage;
    private final MessageSegments log;
    private final List<Segment> found = new ArrayList<>();

    /** Obsolete files: prepared but never used, or discarded but not yet deleted. */
    private final List<String> unused = new ArrayList<>();

    private final List<String> unreadSummaries = new ArrayList<>();
    private @Nullable LogSecret secret;
    private boolean isSecretStored;
    private final List<DamagedMessage> withoutContent = new ArrayList<>();
    private boolean isDamaged;
    private boolean isNew;
    private boolean isAdopted;
    private Watermark flushed = Watermark.NOTHING;

    /** The offset in the last segment of the first record that is not known to be flushed. */
    private long tailStart = Segment.HEAD_BYTES;

    private SegmentRecovery(Disk disk, MessageSegments log, DamageHandler damage) throws IOException {
        this.disk = disk;
        this.names = disk.list();
        this.log = log;
        this.damage = (file, offset, what) -> {
            isDamaged = true;
            damage.found(file, offset, what);
        };
    }

    /**
     * Reads the files into a new log.
     *
     * @param damage receives each problem that is found
     */
    public static SegmentRecovery read(
            Disk disk, MessageSegments.Supply supply, long segmentBytes, DamageHandler damage) throws IOException {
        SegmentRecovery recovery = new SegmentRecovery(disk, new MessageSegments(disk, supply, segmentBytes), damage);
        recovery.read();
        return recovery;
    }

    public MessageSegments log() {
        return log;
    }

    /** Whether no message log exists yet. */
    public boolean isNew() {
        return isNew;
    }

    /** How far the messages are flushed. The declarations of their queues were flushed before them. */
    public Watermark flushed() {
        return flushed;
    }

    /** Whether recovery read the whole segment, because it is the last one or has no valid summary. */
    public boolean wasRead(Segment segment) {
        return unreadSummaries.contains(segment.file.name());
    }

    /**
     * In a damaged log, the references whose shared content is missing. The damage may have taken the content, or the message
     * was deleted. Without damage, only the latter is possible, and the list is empty.
     */
    public List<DamagedMessage> withoutContent() {
        return withoutContent;
    }

    private void read() throws IOException {
        names.stream()
                .filter(name -> Reserve.NAMES.contains(name) || name.equals(CompactionReserve.NAME))
                .forEach(unused::add);
        List<Long> numbers = names.stream()
                .map(Segment::number)
                .filter(number -> number > 0)
                .sorted()
                .toList();
        LogSecret stored = LogSecret.read(disk);
        isSecretStored = stored != null;
        secret = isSecretStored ? stored : LogSecret.inHeaders(disk, numbers);
        if (names.contains(Manifest.NAME)) {
            byManifest(numbers);
        } else if (numbers.isEmpty()) {
            isNew = true;
        } else {
            isAdopted = Segment.areOfVersion1(disk, names, Segment::number);
            if (!isAdopted) {
                damage.found(Manifest.NAME, 0, "the manifest is missing, but data files exist");
            }
            openAll(numbers.get(0), numbers.get(numbers.size() - 1));
        }
        findEnds();
        fill();
    }

    private void byManifest(List<Long> numbers) throws IOException {
        Manifest manifest = damage.attempt(() -> Manifest.read(disk));
        flushed = Objects.requireNonNullElse(damage.attempt(() -> Watermark.read(disk)), Watermark.NOTHING);
        if (manifest == null) {
            if (!numbers.isEmpty()) {
                openAll(numbers.get(0), numbers.get(numbers.size() - 1));
            }
            return;
        }
        if (flushed.number() > manifest.last()) {
            damage.found(
                    Manifest.NAME,
                    0,
                    "its last segment is " + manifest.last() + ", but segment " + flushed.number() + " was flushed");
        }
        Manifest counts = new Manifest(manifest.first(), Math.max(manifest.last(), flushed.number()), 0);
        openAll(counts.first(), counts.last());
        numbers.stream()
                .filter(number -> !counts.names(number))
                .map(Segment::name)
                .forEach(unused::add);
    }

    private void openAll(long first, long last) throws IOException {
        for (long number : LongStream.rangeClosed(first, last).toArray()) {
            String name = Segment.name(number);
            if (!names.contains(name)) {
                // A missing last segment is no loss if nothing in it was known to be flushed.
                if (number < last || number <= flushed.number()) {
                    long end = Math.max(toldEnd(number), flushed.endIn(number));
                    damage.found(name, 0, "the file is missing; it held data from offset 0 to " + end);
                }
                continue;
            }
            Disk.File file = disk.open(name);
            found.add(segment(number, file));
            damage.attempt(() -> Segment.checkHead(file, number));
        }
    }

    private Segment segment(long number, Disk.File file) throws IOException {
        return new Segment(number, file, LogSecret.of(file, number, secret));
    }

    /**
     * Finds where each segment's records end; the first record of the next segment states that offset. A last segment
     * that was begun but never flushed is dropped.
     */
    private void findEnds() throws IOException {
        for (int i = found.size() - 1; i >= 0; i--) {
            Segment segment = found.get(i);
            Segment before = i == 0 ? null : found.get(i - 1);
            SegmentScan scan = segment.scan(Segment.HEAD_BYTES, segment.file.size());
            if (scan.next() && scan.type() == Records.START) {
                if (before != null && before.number == segment.number - 1) {
                    follow(before, segment, scan);
                }
                continue;
            }
            boolean isUnused = i == found.size() - 1 && segment.number > flushed.number() && !scan.isMoreKnownFlushed();
            if (isUnused) {
                unused.add(segment.file.name());
                segment.file.close();
                found.remove(i);
            } else {
                damage.found(segment.file.name(), scan.offset(), "its first record is corrupt");
            }
        }
    }

    private void follow(Segment before, Segment segment, SegmentScan start) throws IOException {
        ByteBuffer in = start.buffer();
        int at = start.payloadAt() + 1;
        long end = in.getLong(at + Long.BYTES);
        if (in.getLong(at) != before.number || end < Segment.HEAD_BYTES) {
            damage.found(
                    segment.file.name(),
                    start.offset(),
                    "invalid start record: it says that segment " + in.getLong(at) + " ends at offset " + end);
            return;
        }
        if (end > before.capacity()) {
            damage.found(
                    before.file.name(),
                    before.capacity(),
                    "the file is truncated; data is missing from offset " + before.capacity() + " to " + end);
        }
        before.endsAt(end);
    }

    /** A segment's end according to the next segment; 0 if that does not record it. */
    private long toldEnd(long number) throws IOException {
        String next = Segment.name(number + 1);
        if (!names.contains(next)) {
            return 0;
        }
        try (Disk.File file = disk.open(next)) {
            SegmentScan scan = segment(number + 1, file).scan(Segment.HEAD_BYTES, file.size());
            return scan.next() && scan.type() == Records.START
                    ? scan.buffer().getLong(scan.payloadAt() + 1 + Long.BYTES)
                    : 0;
        }
    }

    private void fill() throws IOException {
        for (Segment segment : found) {
            log.segments().found(segment);
        }
        for (Segment segment : found) {
            boolean isLast = segment == found.get(found.size() - 1);
            log.index().stoppedInOrder(false);
            if (isLast || !readSummary(segment)) {
                unreadSummaries.add(segment.file.name());
                scan(segment, isLast);
            }
        }
        log.index().tables().readFound();
        log.index().contents().countReferences(isDamaged ? withoutContent::add : reference -> {});
    }

    private boolean readSummary(Segment segment) throws IOException {
        String name = SegmentSummary.name(segment.number);
        if (!names.contains(name)) {
            return false;
        }
        ByteBuffer content = disk.read(name);
        if (!SegmentSummary.isWhole(content, segment.number, segment.end())) {
            return false;
        }
        try {
            SegmentSummary.read(content, new Filling(segment));
        } catch (BufferUnderflowException e) {
            damage.found(name, 0, "invalid segment summary; it is safe to delete this file");
        }
        // Filling the index has also rebuilt the summary in memory. Drop that copy, which would double the memory that
        // a backlog needs.
        segment.summary.take();
        return true;
    }

    private void scan(Segment segment, boolean isLast) throws IOException {
        boolean hasEnd = !isLast && segment.end() > Segment.HEAD_BYTES;
        long size = segment.file.size();
        long to = hasEnd ? Math.min(segment.end(), size) : size;
        long min = hasEnd ? to : flushed.endIn(segment.number);
        SegmentScan scan = segment.scan(Segment.HEAD_BYTES, to);
        Filling filling = new Filling(segment);
        boolean more;
        do {
            while (scan.next()) {
                log.index().stoppedInOrder(scan.type() == Records.STOPPED);
                filling.record(scan);
                if (isLast && scan.nextOffset() <= min) {
                    tailStart = scan.nextOffset();
                }
            }
            boolean isEnd = scan.offset() >= min && (hasEnd || !scan.isMoreKnownFlushed());
            if (isEnd) {
                break;
            }
            long from = scan.offset();
            // A search through the stale bytes beyond the flushed records would take long, and would find nothing.
            more = scan.skip(min) || (!hasEnd && scan.isMoreKnownFlushed() && scan.skip());
            damage.found(
                    segment.file.name(),
                    from,
                    "corrupt or missing records from offset " + from + " to "
                            + (more ? scan.nextOffset() : Math.max(min, from)) + ", in flushed data");
        } while (more);
        if (!hasEnd) {
            segment.endsAt(scan.offset());
        }
    }

    /**
     * Prepares the files for writing: deletes the obsolete ones and cuts off a torn end. A new log gets its first
     * files.
     */
    void settle() throws IOException {
        assert log.index().isBalanced()
                : "the log has " + log.index().liveBytes() + " live bytes, its segments "
                        + log.segments().sum(Segment::liveBytes);
        assert found.isEmpty() || found.get(found.size() - 1).number - found.get(0).number == found.size() - 1
                : "the log starts with a gap in " + found;
        adopt();
        trim();
        if (!found.isEmpty()) {
            flushTail();
        }
        found.stream().filter(this::wasRead).forEach(log.segments()::addSealed);
    }

    /** The secret for new segments. It is stored now if there is no intact copy. */
    long secret(LongSupplier random) throws IOException {
        long next = found.isEmpty() ? 1 : found.get(found.size() - 1).number + 1;
        LogSecret used = secret != null ? secret : new LogSecret(random.getAsLong(), next);
        if (!isSecretStored) {
            used.store(disk);
        }
        return used.value();
    }

    /** Frees the space that holds no records, so that a start on a full disk can write its other files. */
    public void freeSpace() throws IOException {
        if (!isNew && !isAdopted) {
            trim();
        }
    }

    private void trim() throws IOException {
        if (!unused.isEmpty()) {
            Manifest.rewrite(disk);
        }
        for (String name : unused) {
            assert log.segments().get(Segment.number(name)) == null : name + " is deleted, but belongs to the log";
            disk.delete(name + SegmentSummary.SUFFIX);
            disk.delete(name);
        }
        unused.clear();
        disk.deleteUnfinished();
        if (!found.isEmpty()) {
            Segment last = found.get(found.size() - 1);
            assert flushed.compareTo(new Watermark(last.number, last.end())) <= 0
                    : last + " is cut off at " + last.end() + ", before " + flushed;
            last.truncate(last.end());
        }
    }

    /**
     * Makes the last segment's records durable beyond the offset that is known to be flushed. The segment must not be
     * damaged. The records are written again, because a flush alone is not enough: after a failed flush, Linux keeps
     * the unwritten pages in its cache as if they were clean.
     */
    public void flushTail() throws IOException {
        Segment last = found.get(found.size() - 1);
        long end = Math.min(last.end(), last.file.size());
        assert tailStart <= Math.max(Segment.HEAD_BYTES, flushed.endIn(last.number))
                : last + " is written again only from " + tailStart + ", beyond " + flushed;
        ByteBuffer part = ByteBuffer.allocate((int) Math.max(0, Math.min(COPY_BYTES, end - tailStart)));
        for (long at = tailStart; at < end; at += part.limit()) {
            last.file.read(part.clear().limit((int) Math.min(part.capacity(), end - at)), at);
            last.file.write(part.flip(), at);
        }
        last.flush(end);
        requireTail(last, end);
    }

    /**
     * Checks that the rewritten records are still valid. After a failed flush, Linux may have evicted their unwritten
     * pages between recovery's read and the rewrite.
     */
    private void requireTail(Segment last, long end) throws IOException {
        SegmentScan scan = last.scan(tailStart, end);
        while (scan.nextOffset() < end) {
            if (!scan.next()) {
                throw new IOException("messages/" + last.file.name() + " changed at offset " + scan.offset()
                        + " while it was being recovered, as it can after a disk error; try again");
            }
        }
    }

    /**
     * Creates the manifest and the {@link Watermark} file for a new log, or for a log in format version 1, which had
     * neither.
     */
    public void adopt() throws IOException {
        if (isNew || isAdopted) {
            Watermark.NOTHING.create(disk);
            Manifest adopted =
                    isNew ? Manifest.EMPTY : new Manifest(found.get(0).number, found.get(found.size() - 1).number, 0);
            adopted.create(disk);
        }
    }

    /** Closes the files, for a caller that does not start the log. */
    public void close() throws IOException {
        for (Segment segment : found) {
            segment.file.close();
        }
    }

    /** Applies a segment's records, or the entries of its summary, to the index. */
    private final class Filling implements SegmentSummary.Reader {
        private final Segment segment;

        // The message that was applied last.
        private long lastQueue;
        private long lastPosition;

        Filling(Segment segment) {
            this.segment = segment;
        }

        void record(SegmentScan scan) throws IOException {
            ByteBuffer in = scan.buffer();
            int at = scan.payloadAt();
            if (scan.length() < Records.minLength(in, at)) {
                damage.found(segment.file.name(), scan.offset(), "invalid record");
                return;
            }
            switch (scan.type()) {
                case Records.MESSAGE -> message(scan, in, at);
                case Records.REFERENCE -> messageIfPersistent(scan, 0); // Its content gives it a body size later.
                case Records.DAMAGED -> {
                    damaged(
                            new DamagedMessage(
                                    in.getLong(at + 2),
                                    in.getLong(at + 10),
                                    Segment.name(in.getLong(at + 18)),
                                    in.getLong(at + 26)),
                            scan.offset(),
                            scan.size(),
                            in.getInt(at + 34),
                            Records.bucket(in, at));
                    reference(Records.content(in, at));
                }
                case Records.DELETED -> {
                    int count = in.getInt(at + 1 + Long.BYTES);
                    for (int i = 0; i < count; i++) {
                        deleted(in.getLong(at + 1), in.getLong(at + 1 + Long.BYTES + Integer.BYTES + i * Long.BYTES));
                    }
                }
                case Records.RANGE_DELETED -> rangeDeleted(in.getLong(at + 1), in.getLong(at + 9), in.getLong(at + 17));
                case Records.QUEUE_DELETED -> queueDeleted(in.getLong(at + 1));
                case Records.RETURNED -> returned(in.getLong(at + 1), in.getLong(at + 9), in.getInt(at + 17));
                case Records.TABLE -> table(in.getLong(at + 1), scan.offset(), scan.size());
                case Records.PROGRESS ->
                    progress(in.getLong(at + 1), new Progress(in.getLong(at + 9), in.getLong(at + 17)));
                case Records.SEEN -> log.index().of(in.getLong(at + 1)).seen = in.getLong(at + 9);
                case Records.START, Records.FLUSHED, Records.STOPPED -> {}
                default -> damage.found(segment.file.name(), scan.offset(), "unknown record type " + scan.type());
            }
        }

        private void message(SegmentScan scan, ByteBuffer in, int at) throws IOException {
            Integer body = Records.bodyBytes(in, at, scan.length());
            if (body == null) {
                damage.found(segment.file.name(), scan.offset(), "invalid message record");
            } else {
                messageIfPersistent(scan, body);
            }
        }

        private void messageIfPersistent(SegmentScan scan, int body) {
            ByteBuffer in = scan.buffer();
            int at = scan.payloadAt();
            if ((in.get(at + 1) & Records.PERSISTENT) != 0) {
                message(
                        in.getLong(at + 2),
                        in.getLong(at + 10),
                        scan.offset(),
                        scan.size(),
                        body,
                        Records.state(in, at),
                        Records.bucket(in, at));
                reference(Records.content(in, at));
            }
        }

        @Override
        public void message(
                long queue, long position, long offset, int size, int bodyBytes, int deliveryCount, int bucket) {
            SegmentSummary.message(segment.summary, queue, position, offset, size, bodyBytes, deliveryCount, bucket);
            put(queue, position, offset, size, bodyBytes);
            log.index().of(queue).found(position, deliveryCount, bucket);
            log.index().quarantineOf(queue).remove(queue, position);
        }

        private void put(long queue, long position, long offset, int size, int bodyBytes) {
            if (!log.index().put(queue, position, segment, offset, size, bodyBytes)) {
                log.index().contents().refer(queue, position, Records.NO_CONTENT);
            }
            lastQueue = queue;
            lastPosition = position;
        }

        @Override
        public void reference(long content) {
            if (content != Records.NO_CONTENT) {
                SegmentSummary.reference(segment.summary, content);
                log.index().contents().refer(lastQueue, lastPosition, content);
            }
        }

        @Override
        public void damaged(DamagedMessage message, long offset, int size, int bodyBytes, int bucket) {
            SegmentSummary.damaged(segment.summary, message, offset, size, bodyBytes, bucket);
            put(message.queue(), message.position(), offset, size, bodyBytes);
            log.index().of(message.queue()).setBucket(message.position(), bucket);
            log.index().quarantineOf(message.queue()).add(message);
        }

        @Override
        public void table(long queue, long offset, int size) {
            SegmentSummary.table(segment.summary, queue, offset, size);
            log.index().of(queue); // Registers the queue, so that deleting it deletes the table.
            log.index().tables().found(queue, new AssignmentTables.Location(segment, offset, size));
        }

        @Override
        public void progress(long queue, Progress progress) {
            SegmentSummary.progress(segment.summary, queue, progress);
            log.index().of(queue); // Registers the queue, so that deleting it deletes the progress.
            log.index().progress().found(queue, progress, segment.number);
        }

        @Override
        public void deleted(long queue, long position) {
            SegmentSummary.deleted(segment.summary, queue, position);
            log.index().remove(queue, position);
        }

        @Override
        public void rangeDeleted(long queue, long first, long last) {
            SegmentSummary.rangeDeleted(segment.summary, queue, first, last);
            log.index().removeRange(queue, first, last);
        }

        @Override
        public void queueDeleted(long queue) {
            SegmentSummary.queueDeleted(segment.summary, queue);
            log.index().removeQueue(queue);
        }

        @Override
        public void returned(long queue, long position, int deliveryCount) {
            SegmentSummary.returned(segment.summary, queue, position, deliveryCount);
            QueueIndex index = log.index().known(queue);
            if (index != null) {
                index.returned(position, deliveryCount);
            }
        }
    }
}
