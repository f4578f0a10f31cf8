package io.jumpmq.store.catalog;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.format.DualSlotFile;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the catalog as a snapshot file and a journal file of later changes. The pair is called a generation, and each
 * new snapshot begins a new one. A <i>decision</i> is the list of changes that one request causes; it is stored
 * atomically.
 *
 * <p>The files use the {@link Records} format, with the generation's number in place of the segment number. {@link
 * ChangeCodec} encodes the payloads.
 */
public final class CatalogJournal {
    private static final String SNAPSHOT = ".snapshot";
    private static final String JOURNAL = ".journal";

    /**
     * A journal that is larger than this, and more than twice as large as its snapshot, is replaced by a new snapshot.
     */
    private static final long LONG_BYTES = 4 << 20;

    /**
     * A journal above {@link #LONG_BYTES} is also replaced if it has more changes than this. A start holds them in memory
     * beside the catalog, at about 250 bytes each, so they may take a thirtieth of the heap.
     */
    private static final long MANY_CHANGES = Runtime.getRuntime().maxMemory() / 30 / 250;

    private static final int FLUSHED_SIZE = Records.size(2);

    /** A decision larger than this is split into several records. */
    private static final int PART_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    private final Disk disk;
    private final DualSlotFile manifest;
    private final DualSlotFile watermark;
    private final long step;

    /**
     * The lock that is held while the journal file is flushed or replaced. All other state is guarded by {@code this};
     * a thread that needs both locks must take {@code this} first.
     */
    private final Object flushing = new Object();

    private long generation;
    private Disk.File journal;

    /** The file's size. The part after {@link #end} is filled with zeros, so its disk space is already allocated. */
    private volatile long allocated;

    private volatile long snapshotBytes;

    /** The end of the written records. The flushing thread reads it. */
    private volatile long end;

    private volatile long flushedEnd;
    private long toldFlushed;
    private long changeCount;

    /** Creates a journal whose first {@link #snapshot} begins the generation after the given one. */
    @SuppressWarnings("NullAway.Init") // The first snapshot opens the file.
    private CatalogJournal(Disk disk, long generation, long step) throws IOException {
        this.disk = disk;
        this.manifest = Manifest.open(disk);
        this.watermark = Watermark.open(disk);
        this.step = step;
        this.generation = generation;
    }

    /**
     * Opens or creates a journal. The first {@link #snapshot} opens its file.
     *
     * @param step the minimum free space in the file, and the amount by which the file grows, in bytes
     */
    public static CatalogJournal open(Disk disk, CatalogRecovery.Found found, long step) throws IOException {
        if (found.isNew() || found.isAdopted()) {
            Watermark.NOTHING.create(disk);
            // A directory in format version 1 has no manifest, so create one for its current generation. The first
            // snapshot begins the next generation.
            new Manifest(found.generation(), found.generation(), 0).create(disk);
        }
        return new CatalogJournal(disk, found.generation(), step);
    }

    /** The generation in a file name; 0 if it is not a snapshot or a journal. */
    public static long number(String name) {
        return Math.max(snapshotNumber(name), Segment.number(name, JOURNAL));
    }

    /** The generation in a snapshot's file name; 0 if it is not a snapshot. */
    static long snapshotNumber(String name) {
        return Math.max(0, Segment.number(name, SNAPSHOT));
    }

    public static String snapshotName(long generation) {
        return String.format("%016d%s", generation, SNAPSHOT);
    }

    public static String journalName(long generation) {
        return String.format("%016d%s", generation, JOURNAL);
    }

    /** The number of bytes by which the file grows. */
    public long step() {
        return step;
    }

    /** Records which node incarnation owns the directory. */
    public void belongTo(Incarnation incarnation) throws IOException {
        assert end <= Segment.HEAD_BYTES : incarnation + " takes over after changes up to offset " + end;
        IncarnationFile.create(disk, incarnation);
    }

    /**
     * Writes the changes of one decision, which recovery restores atomically. {@link #flush} makes them durable. The
     * file grows if necessary.
     *
     * @param always true if the changes only delete; the space for them was reserved when the deleted objects were
     *     added
     * @return false if the disk is full, in which case no change was written
     */
    public synchronized boolean append(List<Change> changes, boolean always) throws IOException {
        // A FLUSHED record tells recovery how far the file was flushed. Write one if other data has been flushed since
        // the previous FLUSHED record. No space is reserved for these records, so skip it when space is short.
        if (flushedEnd > toldFlushed + FLUSHED_SIZE && !isShort()) {
            writeFlushed();
        }
        ByteBuffer records = decision(changes, end);
        if (!always && !hasRoom(records.limit())) {
            LOG.warn(
                    "Cannot write {} bytes of metadata changes: the disk is full. Free disk space and retry",
                    records.limit());
            return false;
        }
        write(records);
        changeCount += changes.size();
        assert always || left() >= 0 : "changes that add objects took " + -left() + " bytes of the space for deletions";
        allocated = Math.max(allocated, end);
        return true;
    }

    /**
     * Whether the file has space for changes of this size that add objects, and for the changes that will later delete
     * those objects. Extends the file if necessary.
     */
    synchronized boolean hasRoom(long bytes) throws IOException {
        try {
            if (left() < 2 * bytes) {
                extend(bytes);
            }
            return true;
        } catch (NotWrittenException e) {
            return false;
        }
    }

    /** Whether changes for which no space was reserved fit into half of the reserve's margin, which is one step. */
    synchronized boolean hasSpare(List<Change> changes) {
        return 2L * decision(changes, end).limit() <= left() + step / 2;
    }

    /** Appends a record that cancels the changes of the last {@link #append}, because they could not be applied. */
    synchronized void retract() throws IOException {
        write(Records.payload(Records.RETRACTED));
        allocated = Math.max(allocated, end);
    }

    /** Encodes a decision as one or more records. All but the last have the type {@link Records#DECIDING}. */
    private ByteBuffer decision(List<Change> changes, long offset) {
        List<byte[]> payloads = new ArrayList<>();
        ByteBuf part = Unpooled.buffer();
        for (Change change : changes) {
            byte[] bytes = ChangeCodec.encode(change);
            part.writeInt(bytes.length).writeBytes(bytes);
            if (part.readableBytes() > PART_BYTES) {
                payloads.add(Records.payload(Records.DECIDING, ByteBufUtil.getBytes(part)));
                part.clear();
            }
        }
        payloads.add(Records.payload(Records.DECIDED, ByteBufUtil.getBytes(part)));
        return Records.encode(payloads, generation, offset);
    }

    /**
     * Whether the file has so little free space that it should be extended. It takes no lock: the thread that writes
     * messages calls it frequently, and would delay confirms if it had to wait for a snapshot.
     */
    public boolean isShort() {
        return left() < step;
    }

    /** Extends the file before its free space runs out. */
    public void extend() throws IOException {
        extend(step / 2);
    }

    /**
     * The free space that is available for new objects and for their later deletion. It excludes the reserve for
     * deleting all existing objects.
     */
    private long left() {
        return allocated - end - toDeleteAll(end);
    }

    /**
     * The space that is reserved so that all existing objects can be deleted on a full disk. The record of a deletion
     * is never larger than the records that created the object.
     */
    private long toDeleteAll(long end) {
        return step + snapshotBytes + end;
    }

    /**
     * Extends the file, so that it has space for changes of this size that add objects, and for the changes that will
     * later delete those objects. Thread-safe.
     *
     * @throws IOException if the disk cannot allocate the space, in which case the journal is unchanged
     */
    public synchronized void extend(long bytes) throws IOException {
        long wanted = end + toDeleteAll(end) + 2 * bytes + step;
        long usable = disk.usableBytes();
        if (wanted - allocated > usable) {
            throw new NotWrittenException("catalog/" + journal.name(), wanted - allocated, usable);
        }
        journal.zero(allocated, wanted);
        assert wanted <= allocated || journal.size() >= wanted
                : journal.name() + " has " + journal.size() + " bytes, but counts as " + wanted;
        allocated = Math.max(allocated, wanted);
    }

    private void write(byte[] payload) throws IOException {
        write(Records.encode(List.of(payload), generation, end));
    }

    private void write(ByteBuffer records) throws IOException {
        assert Thread.holdsLock(this) : "generation " + generation + " is written without the lock";
        assert end >= Segment.HEAD_BYTES : "a record precedes the first snapshot after generation " + generation;
        long to = end + records.limit();
        journal.write(records, end);
        end = to;
    }

    /** Makes the written records durable, and records the flushed offset in the {@link Watermark} file. Thread-safe. */
    public void flush() throws IOException {
        synchronized (flushing) {
            long upTo = end;
            assert upTo >= flushedEnd : "generation " + generation + " ends at " + upTo + ", before " + flushedEnd;
            journal.flush();
            watermark.write(generation, upTo);
            flushedEnd = upTo;
        }
    }

    /** Whether anything was written since the last flush. Thread-safe. */
    public boolean isUnflushed() {
        return end > flushedEnd;
    }

    /**
     * Flushes, and appends a record of the flushed offset, so that the next start can distinguish damage from a torn
     * write.
     */
    public synchronized void noteFlushed() throws IOException {
        flush(); // Flush first, or the record could reach the disk before the data that it declares flushed.
        writeFlushed();
        flush();
    }

    private void writeFlushed() throws IOException {
        assert toldFlushed <= flushedEnd && flushedEnd <= end
                : "the flushed offset " + flushedEnd + " is not between " + toldFlushed + " and " + end;
        toldFlushed = flushedEnd;
        write(Records.payload(Records.FLUSHED, generation, toldFlushed));
    }

    /** Whether the journal is long enough to be replaced by a snapshot. */
    synchronized boolean isLong() {
        return end > LONG_BYTES && (end > 2 * snapshotBytes || changeCount > MANY_CHANGES);
    }

    /**
     * Begins a new generation with a snapshot of the whole catalog.
     *
     * @param deletedQueues the ids of deleted queues whose messages are still in the message log
     * @throws NotWrittenException if the disk is full, in which case the current generation continues
     */
    public void snapshot(List<Change> catalog, Set<Long> deletedQueues) throws IOException {
        snapshot(catalog, deletedQueues, () -> {});
    }

    /** As {@link #snapshot(List, Set)}, and runs {@code progress} after each change is encoded. */
    void snapshot(List<Change> catalog, Set<Long> deletedQueues, Runnable progress) throws IOException {
        beginGeneration(new SnapshotContent(catalog, deletedQueues, progress));
    }

    /**
     * Writes the snapshot and the empty journal of a generation, for a repair. It changes no other file, so the caller
     * must make the generation the current one.
     *
     * @return the manifest that lists the generation
     */
    public static Manifest writeGeneration(Disk disk, long generation, List<Change> catalog, Set<Long> deletedQueues)
            throws IOException {
        SnapshotContent snapshot = new SnapshotContent(catalog, deletedQueues, () -> {});
        Manifest manifest = new Manifest(generation, generation, snapshot.size());
        // Write the snapshot first, because recovery reads the newest generation if the manifest is corrupt.
        disk.replace(snapshotName(generation), snapshot.size(), snapshot.parts(generation));
        disk.replace(journalName(generation), Segment.content(generation, List.of()));
        return manifest;
    }

    /** The size of the files that the first {@link #snapshot} creates. */
    synchronized long bytesForFirstSnapshot(List<Change> catalog, Set<Long> deletedQueues) {
        long size = new SnapshotContent(catalog, deletedQueues, () -> {}).size();
        return size + journalBytes(size);
    }

    /** The size of a new journal after a snapshot of this size. */
    private long journalBytes(long snapshot) {
        return 2L * Segment.HEAD_BYTES + step + snapshot + Math.max(2 * step, journal == null ? 0 : left());
    }

    private synchronized void beginGeneration(SnapshotContent snapshot) throws IOException {
        long next = generation + 1;
        long size = snapshot.size();
        long length = journalBytes(size);
        Disk.File begun = disk.create(journalName(next), length, Segment.head(next));
        try {
            disk.replace(snapshotName(next), size, snapshot.parts(next));
        } catch (NotWrittenException e) {
            begun.close();
            disk.delete(journalName(next));
            throw e;
        }
        new Manifest(next, next, size).write(manifest); // This write makes the new generation the current one.
        synchronized (flushing) {
            if (journal != null) {
                journal.close();
            }
            journal = begun;
            generation = next;
            end = Segment.HEAD_BYTES;
            flushedEnd = Segment.HEAD_BYTES;
        }
        toldFlushed = Segment.HEAD_BYTES;
        allocated = length;
        snapshotBytes = size;
        changeCount = 0;
        assert journal.size() == allocated && !isShort()
                : journal.name() + " has " + journal.size() + " bytes, counts as " + allocated + " and has " + left()
                        + " left";
        deleteOtherGenerations(disk, next);
    }

    /** Deletes the snapshots and journals of all generations but the current one. */
    public static void deleteOtherGenerations(Disk disk, long current) throws IOException {
        for (String name : disk.list()) {
            if (number(name) > 0 && number(name) != current) {
                disk.delete(name);
            }
        }
    }

    public void close() throws IOException {
        manifest.close();
        watermark.close();
        if (journal != null) {
            journal.close();
        }
    }
}
