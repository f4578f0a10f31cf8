package io.jumpmq.store.raft;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * One file of the Raft log, which is used until the next snapshot. The file is preallocated with zeros after its last
 * record, so that a write that must not fail, such as a vote, succeeds on a full disk.
 */
final class RaftLogFile implements AutoCloseable {

    final long number;
    private final Disk disk;
    private final Disk.File file;

    private long end = Segment.HEAD_BYTES;
    private long allocated;

    /** Creates an empty file of this size. Throws {@link NotWrittenException} if the disk is full. */
    RaftLogFile(Disk disk, long number, long size) throws IOException {
        this.disk = disk;
        this.number = number;
        this.file = disk.create(Segment.name(number), size, Segment.head(number));
        this.allocated = size;
    }

    /** The offset of the next record. */
    long end() {
        return end;
    }

    /** The file's size. */
    long allocated() {
        return allocated;
    }

    /**
     * Extends the file to this size, if it is shorter.
     *
     * @return false if the disk is full
     */
    boolean grow(long size) throws IOException {
        if (size - allocated > disk.usableBytes()) {
            return false;
        }
        file.zero(allocated, size);
        allocated = Math.max(allocated, size);
        return true;
    }

    /** Writes records with one call. */
    void append(List<byte[]> payloads) throws IOException {
        ByteBuffer records = Records.encode(payloads, number, end);
        file.write(records, end);
        end += records.limit();
        allocated = Math.max(allocated, end);
    }

    void flush() throws IOException {
        file.flush();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
