package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;

/** One file of the message log, with its header and the size of its live records. */
public final class Segment {
    public static final String SUFFIX = ".log";
    public static final int HEAD_BYTES = 32;

    /** The offset in the header of the {@link #secret}, which is written together with the first record. */
    public static final int SECRET_AT = HEAD_BYTES - Long.BYTES;

    private static final long MAGIC = 0x4a554d504d51_4d31L; // "JUMPMQM1"

    /** The oldest file format that can still be read. Version 1 had neither manifests nor flush watermarks. */
    private static final int OLDEST_VERSION = 1;

    /**
     * Every release that writes a new kind of record raises it, so that earlier releases refuse the files instead of taking
     * them for damaged.
     */
    public static final int VERSION = 6;

    public final long number;
    public final Disk.File file;

    /** The value that no client knows, and that is part of each record's checksum; 0 up to format version 3. */
    public final long secret;

    private long capacity;
    private long end = HEAD_BYTES;
    private long liveBytes;
    private final AtomicLong flushedEnd = new AtomicLong();

    /**
     * The summary that is being built for this segment: short entries for the records that affect the index. It is
     * later saved in its own file, so that a restart can rebuild the index without reading the segment.
     */
    public final Varints summary = new Varints();

    public Segment(long number, Disk.File file, long secret) throws IOException {
        this.number = number;
        this.secret = secret;
        this.file = file;
        this.capacity = file.size();
    }

    /** The value that the checksums of this segment's records begin with. */
    public long salt() {
        return salt(number, secret);
    }

    public static long salt(long number, long secret) {
        return number ^ secret;
    }

    /** Scans the records between these offsets. */
    public SegmentScan scan(long from, long to) {
        return new SegmentScan(file, salt(), from, to);
    }

    /** The size of the file, or the size to which it may grow. */
    public long capacity() {
        return capacity;
    }

    /** The offset after the last record. */
    public long end() {
        return end;
    }

    /** The space behind the last record. */
    public long unusedBytes() {
        return capacity - end;
    }

    /** The size of the records whose messages are still in a queue. */
    public long liveBytes() {
        return liveBytes;
    }

    public void appended(long bytes) {
        assert bytes > 0 && bytes % Records.ALIGNMENT == 0 && bytes <= unusedBytes()
                : this + " cannot take a record of " + bytes + " bytes at " + end + " of " + capacity;
        end += bytes;
    }

    /** Flushes the file, which is written up to this offset. Thread-safe. */
    public void flush(long writtenEnd) throws IOException {
        file.flush();
        flushedEnd.accumulateAndGet(writtenEnd, Math::max);
    }

    /** The highest offset for which a {@link #flush} has returned. Thread-safe. */
    public long flushedEnd() {
        return flushedEnd.get();
    }

    /** Sets the end of the records, once recovery has found it. */
    public void endsAt(long offset) {
        end = offset;
    }

    public void truncate(long size) throws IOException {
        assert size >= end : "truncating " + this + " to " + size + " cuts off its records, which end at " + end;
        file.truncate(size);
        capacity = size;
    }

    /** A negative value subtracts. */
    public void addLiveBytes(long bytes) {
        liveBytes += bytes;
        assert liveBytes >= 0 : this + " has " + liveBytes + " live bytes after adding " + bytes;
    }

    public static String name(long number) {
        return String.format("%016d%s", number, SUFFIX);
    }

    /** The segment number in a file name; -1 if it is not a segment's name. */
    public static long number(String name) {
        return number(name, SUFFIX);
    }

    public static long number(String name, String suffix) {
        try {
            return name.endsWith(suffix) ? Long.parseLong(name.substring(0, name.length() - suffix.length())) : -1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    public static ByteBuffer head(long number) {
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
        head.putLong(MAGIC).putInt(VERSION).putLong(number);
        head.putInt(Records.checksum(head));
        return head.position(HEAD_BYTES).flip();
    }

    /** The content of a whole file: the header, then records with these payloads. */
    public static ByteBuffer content(long number, List<byte[]> payloads) {
        return content(number, 0, payloads);
    }

    /** As {@link #content(long, List)}, for a segment with a secret. */
    public static ByteBuffer content(long number, long secret, List<byte[]> payloads) {
        ByteBuffer records = Records.encode(payloads, salt(number, secret), HEAD_BYTES);
        return ByteBuffer.allocate(HEAD_BYTES + records.limit())
                .put(head(number))
                .putLong(SECRET_AT, secret)
                .put(records)
                .flip();
    }

    /**
     * Checks the file header.
     *
     * @return its format version
     * @throws DamagedException if the header is corrupt
     * @throws IOException if the format version is not supported
     */
    public static int checkHead(Disk.File file, long number) throws IOException {
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
        if (file.size() < HEAD_BYTES) {
            throw new DamagedException(file.name(), file.size(), "the file header is truncated");
        }
        file.read(head, 0);
        head.flip();
        long magic = head.getLong();
        int version = head.getInt();
        long told = head.getLong();
        int expected = Records.checksum(head);
        if (magic != MAGIC || head.getInt() != expected) {
            throw new DamagedException(file.name(), 0, "the file header is invalid");
        }
        if (version < OLDEST_VERSION || version > VERSION) {
            throw new IOException(
                    file.name() + " has format version " + version + ", but this release reads only versions "
                            + OLDEST_VERSION + " to " + VERSION + ": use the release that wrote it");
        }
        if (told != number) {
            throw new DamagedException(file.name(), 0, "the header belongs to file number " + told);
        }
        return version;
    }

    /**
     * Whether all of a directory's files have valid headers of format version 1.
     *
     * @param number extracts the number from a file name; zero or negative for a file without a header
     */
    public static boolean areOfVersion1(Disk disk, List<String> names, ToLongFunction<String> number)
            throws IOException {
        for (String name : names) {
            if (number.applyAsLong(name) > 0) {
                try (Disk.File file = disk.open(name)) {
                    if (checkHead(file, number.applyAsLong(name)) > OLDEST_VERSION) {
                        return false;
                    }
                } catch (DamagedException e) {
                    return false;
                }
            }
        }
        return true;
    }

    @Override
    public String toString() {
        return file.name();
    }
}
