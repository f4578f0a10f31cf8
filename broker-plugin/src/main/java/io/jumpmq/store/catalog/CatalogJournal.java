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
 * The catalog's changes in a file, behind a snapshot in another: a generation. A new snapshot begins a new generation.
 *
 * <p>Records are those of {@link Records}, with the generation for the segment's number; their payloads are those of {@link
 * ChangeCodec}.
 */
public final class CatalogJournal {
    private static final String SNAPSHOT = ".snapshot";
    private static final String JOURNAL = ".journal";

    /** A journal longer than this, and than twice its snapshot, is replaced by a new snapshot. */
    private static final long LONG_BYTES = 4 << 20;

    private static final int FLUSHED_SIZE = Records.size(2);

    /** A record of a decision that has more is followed by another. */
    private static final int PART_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    private final Disk disk;
    private final DualSlotFile manifest;
    private final DualSlotFile watermark;
    private final long step;

    /** Held while the file is flushed, or becomes another; the rest is guarded by this. Taken last. */
    private final Object flushing = new Object();

    private long generation;
    private Disk.File journal;

    /** Size of the file: behind the end are zeros, so that the disk has given the room. */
    private long allocated;

    private long snapshotBytes;

    /** Up to where was written, for whoever flushes. */
    private volatile long end;

    private volatile long flushedEnd;
    private long toldFlushed;

    /** A journal whose first {@link #snapshot} begins the generation after this one. */
    @SuppressWarnings("NullAway.Init") // The first snapshot opens the file.
    public CatalogJournal(Disk disk, long generation, long step) throws IOException {
        this.disk = disk;
        this.manifest = Manifest.open(disk);
        this.watermark = Watermark.open(disk);
        this.step = step;
        this.generation = generation;
    }

    /**
     * Opens a journal, or begins one. Nothing can be recorded before the first {@link #snapshot}.
     *
     * @param step the least free space that it keeps, and by how much it grows, in bytes
     */
    public static CatalogJournal open(Disk disk, CatalogRecovery.Found found, long step) throws IOException {
        if (found.isNew() || found.isAdopted()) {
            Watermark.NOTHING.create(disk);
            // Of an old format, what was found is taken on: the first snapshot begins a generation of it.
            new Manifest(found.generation(), found.generation(), 0).create(disk);
        }
        return new CatalogJournal(disk, found.generation(), step);
    }

    /** The generation in a file's name; 0 when it is not one of the catalog's. */
    public static long number(String name) {
        return Math.max(snapshotNumber(name), Segment.number(name, JOURNAL));
    }

    /** The generation in a snapshot's name; 0 when it is not a snapshot. */
    static long snapshotNumber(String name) {
        return Math.max(0, Segment.number(name, SNAPSHOT));
    }

    public static String snapshotName(long generation) {
        return String.format("%016d%s", generation, SNAPSHOT);
    }

    public static String journalName(long generation) {
        return String.format("%016d%s", generation, JOURNAL);
    }

    /** By how many bytes it grows. */
    public long step() {
        return step;
    }

    /** Notes whose it is from now on; before anything is recorded. */
    public void belongTo(Incarnation incarnation) throws IOException {
        IncarnationFile.create(disk, incarnation);
    }

    /**
     * Writes the changes of a decision, which come back together or not at all. {@link #flush} makes them durable. The file is
     * made longer for them if it has to be.
     *
     * @param always they only take away: the room for that was kept when there came what they take
     * @return false: there is no room; nothing has changed
     */
    public synchronized boolean append(List<Change> changes, boolean always) throws IOException {
        // More than the record that told of it the last time; and nobody has been promised room for it.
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
        allocated = Math.max(allocated, end);
        return true;
    }

    /** Whether additions of so many bytes find room, and so does what will take them away again. */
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

    /** Takes back the last decision, which could not be applied. */
    synchronized void retract() throws IOException {
        write(Records.payload(Records.RETRACTED));
        allocated = Math.max(allocated, end);
    }

    /** The records of a decision: as many as it takes, all but the last one of type {@link Records#DECIDING}. */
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

    /** Whether the room will not do for long. */
    public synchronized boolean isShort() {
        return left() < step;
    }

    /** Makes the file longer for what may come next. */
    public void extend() throws IOException {
        extend(step / 2);
    }

    /** Room in the file for additions and their deletion, beside what it takes to delete everything there is. */
    private long left() {
        return allocated - end - toDeleteAll(end);
    }

    /** No deletion takes more than what it deletes. */
    private long toDeleteAll(long end) {
        return step + snapshotBytes + end;
    }

    /**
     * Makes the file longer so that additions of so many bytes find room, and so does what will take them away again. Any thread.
     *
     * @throws IOException when the disk does not give it; nothing has changed then
     */
    public synchronized void extend(long bytes) throws IOException {
        long wanted = end + toDeleteAll(end) + 2 * bytes + step;
        long usable = disk.usableBytes();
        if (wanted - allocated > usable) {
            throw new NotWrittenException("catalog/" + journal.name(), wanted - allocated, usable);
        }
        journal.zero(allocated, wanted);
        allocated = Math.max(allocated, wanted);
    }

    private void write(byte[] payload) throws IOException {
        write(Records.encode(List.of(payload), generation, end));
    }

    private void write(ByteBuffer records) throws IOException {
        long to = end + records.limit();
        journal.write(records, end);
        end = to;
    }

    /** Makes what was written durable, and notes it. Any thread. */
    public void flush() throws IOException {
        synchronized (flushing) {
            long upTo = end;
            journal.flush();
            watermark.write(generation, upTo);
            flushedEnd = upTo;
        }
    }

    /** Whether something was written since it was flushed. Any thread. */
    public boolean isUnflushed() {
        return end > flushedEnd;
    }

    /** Flushes, and notes that among the records, so that the next start can tell damage from an end that was cut short. */
    public synchronized void noteFlushed() throws IOException {
        flush(); // The note may reach the disk before what it vouches for.
        writeFlushed();
        flush();
    }

    private void writeFlushed() throws IOException {
        toldFlushed = flushedEnd;
        write(Records.payload(Records.FLUSHED, generation, toldFlushed));
    }

    /** Whether a snapshot would be shorter by much. */
    synchronized boolean isLong() {
        return end > LONG_BYTES && end > 2 * snapshotBytes;
    }

    /**
     * Begins a new generation with the whole catalog.
     *
     * @param deletedQueues ids of queues that are deleted, and whose messages are not yet
     * @throws NotWrittenException when the disk has no room: this generation goes on
     */
    public synchronized void snapshot(List<Change> catalog, Set<Long> deletedQueues) throws IOException {
        long next = generation + 1;
        List<byte[]> payloads = new ArrayList<>();
        catalog.forEach(change -> payloads.add(Records.payload(Records.CHANGE, ChangeCodec.encode(change))));
        deletedQueues.forEach(queue -> payloads.add(Records.payload(Records.QUEUE_DELETED, queue)));
        ByteBuffer snapshot = Segment.content(next, payloads);
        int size = snapshot.limit();
        long length = 2L * Segment.HEAD_BYTES + step + size + Math.max(2 * step, journal == null ? 0 : left());
        Disk.File begun = disk.create(journalName(next), length, Segment.head(next));
        try {
            disk.replace(snapshotName(next), snapshot);
        } catch (NotWrittenException e) {
            begun.close();
            disk.delete(journalName(next));
            throw e;
        }
        new Manifest(next, next, size).write(manifest); // It makes its generation the one that counts.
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
        for (String name : disk.list()) {
            if (number(name) > 0 && number(name) != next) {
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
