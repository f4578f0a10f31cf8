package io.jumpmq.store.messages;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FlushFailedException;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the next segment's file in the background, so that the writing thread need not wait for it. That is the file
 * of a discarded segment if there is one, or else a {@link GrowingFile}. Only if space is short is a file filled with
 * zeros.
 *
 * <p><b>States.</b> At most one file is ready, and at most one is discarded.
 *
 * <pre>
 * free space, a reserve file or the discarded file
 *   -- prepare ---> ready      it has its header and its name, but the manifest does not list it
 *   -- take ------> taken      the log owns it; if no suitable file is ready, take() creates one itself
 *   -- giveBack --> discarded  the next file reuses it; a newer discarded file or a check deletes it
 * </pre>
 *
 * A preparation that cannot create its file sets {@link #noRoom}, which raises the disk alarm until one succeeds.
 *
 * <p><b>Threads.</b> The writing thread calls {@link #take}, {@link #isReady} and {@link #check}, and moves a growing
 * file into the reserve. The background {@link #thread} prepares files, takes back discarded ones, and resizes the
 * {@link CompactionReserve}. Both threads hold this object's lock while they create, replace or delete a file. The lock
 * is held during I/O, so the frequent queries, such as {@link #spareBytes} and {@link #isLowOnDisk}, read only volatile
 * fields.
 *
 * <p><b>Races.</b>
 *
 * <ul>
 *   <li>While a file is being created, its space is no longer free and not yet ready. {@link #countedBytes} changes
 *       only under the lock, before and after that work, so the writing thread never misses the space.
 *   <li>{@link #take} can overtake a queued preparation. A preparation therefore chooses its segment's number only
 *       when it has the lock.
 *   <li>{@link #preparing} only saves work. If two preparations are queued, the second finds the file ready.
 *   <li>A growing file holds its own lock when it asks for this one, to move into the reserve. This class calls no
 *       synchronized method of that file, so the two locks cannot deadlock.
 * </ul>
 */
public final class SegmentFiles implements MessageSegments.Supply, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /**
     * The file of a discarded segment is kept for reuse if the log last needed a new file within this time. Otherwise
     * it is deleted.
     */
    private static final long REUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The same during the disk alarm, when only compaction needs files. */
    private static final long ALARM_REUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The first segment leaves at least this fraction (1/n) of its size free, for the node's other files. */
    private static final int START_SHARE = 8;

    /** A file grows only while this many segments would fit on the disk, so that the log itself never uses up the reserve. */
    private static final int PLENTY_OF_SEGMENTS = 5;

    /** A prepared file. */
    private record Ready(long number, Disk.File file, long size) {}

    /** A file that is kept for reuse. */
    private record Discarded(String name, long size) {}

    private final Disk disk;
    private final long segmentBytes;
    private volatile @Nullable Ready ready;
    private final ExecutorService thread;
    private final Chores chores;
    private final StoreFailure failure;
    private final LongSupplier nanoTime;
    private long lastTaken;

    /** The free space that the start needs after its first segment. Guarded by this. */
    private long startBytes;

    private volatile long takenNanos;

    /** The most recently discarded segment file, which is reused for the next segment. Guarded by this. */
    private @Nullable Discarded discarded;

    private final Reserve reserve;
    private final CompactionReserve compactionReserve;

    /** The file that was taken last. */
    private volatile Disk.@Nullable File taken;

    private volatile boolean preparing;
    private volatile boolean noRoom;
    private volatile boolean started;
    private volatile long usableBytes = Long.MAX_VALUE;

    /** The free space and the files outside the log. A count that is too low would raise the disk alarm. */
    private volatile long countedBytes = UNLIMITED;

    private long checkedNanos;

    /** The prepared file for which the writing thread has last measured the free space. */
    private @Nullable Ready measuredFor;

    /**
     * Creates the supply of segment files.
     *
     * @param thread runs one task at a time
     * @param failure receives a failed flush, which must not be retried; other I/O errors of a chore are only logged
     * @param nanoTime as {@link System#nanoTime}
     */
    public SegmentFiles(
            Disk disk, long segmentBytes, ExecutorService thread, StoreFailure failure, LongSupplier nanoTime) {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
        this.reserve = new Reserve(disk, segmentBytes);
        this.compactionReserve = new CompactionReserve(disk, new SegmentSizes(segmentBytes).otherFilesBytes());
        this.thread = thread;
        this.chores = new Chores(thread, failure);
        this.failure = failure;
        this.nanoTime = nanoTime;
    }

    /** The usual size of a segment's file. */
    public long segmentBytes() {
        return segmentBytes;
    }

    @Override
    public synchronized Disk.File take(long number, long size) throws IOException {
        assert number > lastTaken : "segment " + number + " is taken after segment " + lastTaken;
        Ready next = ready;
        ready = null;
        if (next != null && (next.number != number || next.size < size)) {
            next.file.close();
            disk.delete(next.file.name());
            next = null;
        }
        Disk.File file = next != null ? next.file : create(number, size);
        taken = file;
        lastTaken = number;
        takenNanos = nanoTime.getAsLong();
        if (next == null) {
            measure();
        }
        count();
        if (started) {
            prepareNext(segmentBytes);
        }
        return file;
    }

    @Override
    public synchronized void giveBack(String name, long size) throws IOException {
        deleteDiscarded();
        discarded = new Discarded(name, size);
        measureAndCount();
    }

    private synchronized void deleteDiscarded() throws IOException {
        if (discarded != null) {
            disk.delete(discarded.name);
            discarded = null;
        }
    }

    /**
     * Whether a file of this size is prepared. If not, this starts preparing one, unless a preparation is already
     * running.
     */
    @Override
    public boolean isReady(long size) {
        Ready next = ready;
        if (next == null || next.size < size) {
            if (!preparing) {
                prepareNext(size);
            }
            return false;
        }
        if (!preparing && !next.equals(measuredFor)) {
            measuredFor = next;
            measureAndCount(); // If another program has just filled the disk, compaction needs this file.
        }
        return true;
    }

    @Override
    public long spareBytes() {
        return countedBytes - takenReserveBytes();
    }

    @Override
    public boolean canPrepare(long size) {
        Ready next = ready;
        return (next != null && next.size >= size) || spareBytes() - (next == null ? 0 : next.size) >= size;
    }

    private synchronized void measureAndCount() {
        measure();
        count();
    }

    private void count() {
        assert Thread.holdsLock(this) : "the space is counted while a file may be changing";
        countedBytes = Math.min(usableBytes, UNLIMITED) + compactionReserve.bytes() + spareFileBytes();
    }

    /** The size of the allocated files that can become segments, or take a growing one. */
    private long spareFileBytes() {
        Ready next = ready;
        return reserve.files() * segmentBytes
                + (next == null || isGrowing(next.file) ? 0 : next.size)
                + (discarded == null ? 0 : discarded.size);
    }

    /** The part of the reserve that the current segment may still need. */
    private long takenReserveBytes() {
        return isGrowing(taken) ? segmentBytes : 0;
    }

    /** How many files rely on the reserve. */
    private int growingFiles() {
        Ready next = ready;
        return (isGrowing(taken) ? 1 : 0) + (next != null && isGrowing(next.file) ? 1 : 0);
    }

    private static boolean isGrowing(Disk.@Nullable File file) {
        return file instanceof GrowingFile growing && growing.isGrowing();
    }

    /** Makes the first segment leave this much space to the files that the start creates after it. */
    public synchronized void leaveAtStart(long bytes) {
        startBytes = bytes;
    }

    /** Starts preparing files. */
    public void start() {
        started = true;
        measureAndCount();
        prepareNext(segmentBytes);
    }

    private void prepareNext(long size) {
        preparing = true;
        thread.execute(() -> {
            try {
                prepare(size);
            } catch (FlushFailedException e) {
                failure.fail(e);
            } catch (IOException e) {
                if (!noRoom) {
                    LOG.warn("Cannot create the next message segment; publishers are blocked: {}", e.getMessage());
                }
                noRoom = true;
                measureAndCount();
            } finally {
                preparing = false;
            }
        });
    }

    private synchronized void prepare(long size) throws IOException {
        Ready before = ready;
        if (before == null || before.size < size) {
            long number = lastTaken + 1;
            // A smaller prepared file stays available until this one replaces it.
            Disk.File file = shouldGrow(size) ? createGrowing(number) : create(number, size);
            ready = new Ready(number, file, size);
            measureAndCount();
            if (before != null) {
                before.file.close();
            }
        }
        if (noRoom) {
            LOG.info("Disk space is available again for message segments");
        }
        noRoom = false;
    }

    private boolean shouldGrow(long size) throws IOException {
        return discarded == null && size == segmentBytes && disk.usableBytes() >= PLENTY_OF_SEGMENTS * segmentBytes;
    }

    private Disk.File createGrowing(long number) throws IOException {
        reserve.allocate(growingFiles() + 1);
        assert reserve.files() > growingFiles()
                : reserve.files() + " reserve files for segment " + number + " and " + growingFiles() + " more";
        Disk.File empty = disk.create(Segment.name(number), Segment.HEAD_BYTES, Segment.head(number));
        return new GrowingFile(empty, segmentBytes, this::relocate);
    }

    private synchronized Disk.File relocate(Disk.File file, long bytes, IOException cause) throws IOException {
        LOG.warn("Cannot extend a message segment, so it moves into reserved space: {}", cause.getMessage());
        Disk.File moved = reserve.replace(file, bytes);
        measureAndCount();
        return moved;
    }

    /** Creates a fully allocated file. */
    private Disk.File create(long number, long size) throws IOException {
        assert Thread.holdsLock(this) : "segment " + number + " is created without the lock";
        String name = Segment.name(number);
        if (discarded == null && reserve.files() > growingFiles()) {
            discarded = new Discarded(reserve.release(), segmentBytes);
        }
        Discarded old = discarded;
        compactionReserve.makeSpaceFor(size - (old == null ? 0 : old.size));
        if (old != null && disk.usableBytes() + old.size >= size) {
            boolean isKept = disk.recycle(old.name, name);
            discarded = null;
            if (isKept) {
                return allocate(number, size);
            }
        }
        deleteDiscarded();
        long usable = disk.usableBytes();
        long needed = started ? size : size + leftAtStart(size);
        if (usable < needed) { // Do not try: that would briefly fill the disk.
            throw new NotWrittenException("messages/" + name, needed, usable);
        }
        return allocate(number, size);
    }

    /** The smallest first segment is always tried, because {@link #startBytes} may be more than the start needs. */
    private long leftAtStart(long size) {
        return Math.max(size / START_SHARE, new SegmentSizes(segmentBytes).mayHalveFirst(size) ? startBytes : 0);
    }

    private Disk.File allocate(long number, long size) throws IOException {
        Disk.File file = disk.create(Segment.name(number), size, Segment.head(number));
        assert file.size() == size : file.name() + " has " + file.size() + " bytes, but counts as " + size;
        return file;
    }

    /** Runs other file operations on the thread that prepares the files. */
    public Chores chores() {
        return chores;
    }

    /**
     * Whether the free disk space was below this limit at the last measurement, or the last attempt to prepare a
     * segment file failed. Thread-safe.
     */
    public boolean isLowOnDisk(long limitBytes) {
        return noRoom || usableBytes < limitBytes;
    }

    /** By how much the free disk space was below this limit at the last measurement. Thread-safe. */
    public long missingBytes(long limitBytes) {
        return Math.max(0, limitBytes - usableBytes);
    }

    /** Measures the free space now, and keeps the last value if that fails. Thread-safe. */
    public void measure() {
        try {
            usableBytes = disk.usableBytes();
        } catch (IOException e) {
            LOG.warn("Cannot measure free disk space; using the last value: {}", e.getMessage());
        }
    }

    /**
     * At most once per interval, starts background work: retries failed ordered chores and a failed preparation of the
     * next file, deletes a discarded file that is not worth keeping, allocates compaction's room, and measures the free space.
     *
     * @param roomBytes how much space compaction needs outside the log's files
     */
    public void check(long everyMillis, boolean needsRoom, long roomBytes) {
        long now = nanoTime.getAsLong();
        if (checkedNanos == 0 || now - checkedNanos > TimeUnit.MILLISECONDS.toNanos(everyMillis)) {
            checkedNanos = now;
            chores.retry();
            if (now - takenNanos > (needsRoom ? ALARM_REUSE_NANOS : REUSE_NANOS)) {
                chores.run(this::deleteDiscarded);
            }
            chores.run(() -> allocateRoom(roomBytes));
            if (noRoom && !preparing) {
                prepareNext(segmentBytes); // Publishers are blocked, so no write will trigger a retry.
            }
        }
    }

    private synchronized void allocateRoom(long roomBytes) throws IOException {
        try {
            if (ready != null || noRoom) { // Otherwise the next file is about to be prepared, and usually suffices.
                compactionReserve.resize(roomBytes - spareFileBytes() + takenReserveBytes());
            }
        } finally {
            measureAndCount();
        }
    }

    @Override
    public void close() {
        thread.shutdown();
        try {
            thread.awaitTermination(5, TimeUnit.SECONDS);
            Ready next = ready;
            if (next != null) {
                next.file.close();
            }
            deleteDiscarded();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.warn("Cannot close a store file: {}", e.getMessage());
        }
    }
}
