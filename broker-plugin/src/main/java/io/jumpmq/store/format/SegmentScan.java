package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Reads the records of a segment sequentially, and verifies each checksum. */
public final class SegmentScan {
    private static final int WINDOW = 1 << 20;

    /**
     * A longer record is verified in parts before it is loaded, because the stale bytes of a reused file may claim any
     * length.
     */
    private static final int MAX_UNVERIFIED = 4 * WINDOW;

    private final Records records = new Records();
    private final Disk.File file;
    private final long salt;
    private final long to;
    private ByteBuffer window = ByteBuffer.allocate(0);
    private long windowStart;

    /** The offset of the current record. */
    private long offset;

    private int payload;
    private int length;
    private long next;

    /**
     * Creates a scan.
     * @param salt see {@link Records}
     * @param to the offset beyond which no record may extend
     */
    public SegmentScan(Disk.File file, long salt, long from, long to) {
        this.file = file;
        this.salt = salt;
        this.to = to;
        this.next = from;
        this.windowStart = from;
    }

    /** Advances to the next record. Returns false if there is no valid record at that offset. */
    public boolean next() throws IOException {
        offset = next;
        int found = find(offset);
        if (found < 0) {
            return false;
        }
        length = found;
        payload = (int) (offset - windowStart) + Records.ENVELOPE;
        next = offset + Records.padded(Records.ENVELOPE + found);
        return true;
    }

    /**
     * After {@link #next} has failed, skips ahead to the next valid record.
     *
     * @return false if there is none
     */
    public boolean skip() throws IOException {
        return skip(to);
    }

    /** As {@link #skip()}, but only to a record that begins at this offset or before it. */
    public boolean skip(long last) throws IOException {
        for (long at = offset + Records.ALIGNMENT; at <= last && at + Records.ENVELOPE < to; at += Records.ALIGNMENT) {
            if (find(at) > 0) {
                next = at;
                return true;
            }
        }
        return false;
    }

    /** The offset of the current record, or of the expected one after {@link #next} has failed. */
    public long offset() {
        return offset;
    }

    /** The offset at which the next record is expected. */
    public long nextOffset() {
        return next;
    }

    /** The buffer that holds the payload: {@link #length} bytes from {@link #payloadAt} on. */
    public ByteBuffer buffer() {
        return window;
    }

    public int payloadAt() {
        return payload;
    }

    public int length() {
        return length;
    }

    /** The size of the record, including its length field, checksum and padding. */
    public int size() {
        return Records.padded(Records.ENVELOPE + length);
    }

    public byte type() {
        return window.get(payload);
    }

    /**
     * After {@link #next} has failed: whether a later FLUSHED record shows that the invalid record had been flushed. If
     * so, it was damaged afterwards, and is not a write that a crash interrupted.
     */
    public boolean isMoreKnownFlushed() throws IOException {
        long lost = offset;
        for (long at = lost; at < to; at += Records.ALIGNMENT) {
            if (at - windowStart + 64 > window.limit() || at < windowStart) {
                fill(at, 64);
            }
            int in = (int) (at - windowStart);
            if (in + Records.ENVELOPE + 1 <= window.limit()
                    && window.getInt(in) == 1 + 2 * Long.BYTES
                    && window.get(in + Records.ENVELOPE) == Records.FLUSHED
                    && records.payloadLength(window, in, to - at, salt, at) > 0
                    && window.getLong(in + Records.ENVELOPE + 1) == salt
                    && window.getLong(in + Records.ENVELOPE + 1 + Long.BYTES) > lost) {
                return true;
            }
        }
        return false;
    }

    private int find(long at) throws IOException {
        if (at + Records.ENVELOPE > to) {
            return -1;
        }
        int in = (int) (at - windowStart);
        int found = in < 0 || in > window.limit() ? -2 : records.payloadLength(window, in, to - at, salt, at);
        if (found == -2) {
            fill(at, Records.ENVELOPE);
            found = records.payloadLength(window, 0, to - at, salt, at);
        }
        if (found == -2) {
            int claimed = window.getInt(0);
            if (claimed > MAX_UNVERIFIED && !hasValidChecksum(at, claimed)) {
                return -1;
            }
            fill(at, Records.ENVELOPE + (long) claimed);
            found = records.payloadLength(window, 0, to - at, salt, at);
        }
        return found;
    }

    /** Verifies the record at the start of the window, and moves the window over it. */
    private boolean hasValidChecksum(long at, int payloadLength) throws IOException {
        int expected = window.getInt(Integer.BYTES);
        CRC32C crc = records.beginChecksum(salt, at);
        long end = at + Records.ENVELOPE + payloadLength;
        for (long from = at + Records.ENVELOPE; from < end; from += window.limit()) {
            fill(from, 0);
            crc.update(window.slice(0, (int) Math.min(window.limit(), end - from)));
        }
        return (int) crc.getValue() == expected;
    }

    private void fill(long at, long min) throws IOException {
        int size = (int) Math.min(to - at, Math.max(WINDOW, min));
        if (window.capacity() < size || window.capacity() > 2 * Math.max(WINDOW, size)) {
            window = ByteBuffer.allocate(size);
        }
        window.clear().limit(size);
        file.read(window, at);
        window.flip();
        windowStart = at;
    }
}
