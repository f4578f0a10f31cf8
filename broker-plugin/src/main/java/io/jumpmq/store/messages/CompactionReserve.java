package io.jumpmq.store.messages;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A file that holds the part of the {@link CompactionRoom} that the next segment's file does not, so that another program
 * cannot take it. It exists only while no such file fits on the disk, or a segment is larger than usual. A stop leaves it, so
 * that the next start has its space. One thread at a time may use this.
 */
final class CompactionReserve {
    static final String NAME = "reserve.compaction";

    private final Disk disk;
    private final long keptFreeBytes;
    private long bytes;

    /** @param keptFreeBytes the free space that this file does not take */
    CompactionReserve(Disk disk, long keptFreeBytes) {
        this.disk = disk;
        this.keptFreeBytes = keptFreeBytes;
    }

    long bytes() {
        return bytes;
    }

    /** Gives the file this size, as far as the free space allows. */
    void resize(long wanted) throws IOException {
        long size =
                wanted <= bytes ? wanted : Math.min(wanted, bytes + Math.max(0, disk.usableBytes() - keptFreeBytes));
        if (size <= 0) {
            delete();
        } else if (size != bytes) {
            try (Disk.File file = bytes == 0 ? disk.create(NAME, size, ByteBuffer.allocate(0)) : disk.open(NAME)) {
                resize(file, size);
            }
        }
    }

    private void resize(Disk.File file, long size) throws IOException {
        try {
            file.zero(file.size(), size);
            file.truncate(size);
        } finally {
            bytes = file.size();
        }
    }

    /** Deletes the file if only that makes this much space free. */
    void makeSpaceFor(long needed) throws IOException {
        long missing = bytes == 0 ? 0 : needed - disk.usableBytes();
        if (missing > 0 && missing <= bytes) {
            delete();
        }
    }

    private void delete() throws IOException {
        if (bytes > 0) {
            bytes = 0;
            disk.delete(NAME);
        }
    }
}
