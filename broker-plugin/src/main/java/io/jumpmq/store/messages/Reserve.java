package io.jumpmq.store.messages;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An allocated file of a segment's size, into which a {@link GrowingFile} moves if another program fills the disk. A stop leaves
 * it, so that the next start has its space. One thread at a time may change it.
 */
final class Reserve {
    static final String NAME = "reserve";

    private static final int COPY_BYTES = 256 << 10;

    private final Disk disk;
    private final long size;
    private volatile boolean exists;

    Reserve(Disk disk, long size) {
        this.disk = disk;
        this.size = size;
    }

    /** Thread-safe. */
    boolean exists() {
        return exists;
    }

    /** Creates the file, unless it exists. */
    void allocate() throws IOException {
        if (!exists) {
            disk.create(NAME, size, ByteBuffer.allocate(0)).close();
            exists = true;
        }
    }

    /** Gives up the file, and returns its name. The caller must reuse or delete it. */
    String release() {
        exists = false;
        return NAME;
    }

    /** Copies the first bytes of a file into this one, which then atomically replaces it. That needs no free space. */
    Disk.File replace(Disk.File file, long bytes) throws IOException {
        try (Disk.File copy = disk.open(release())) {
            ByteBuffer part = ByteBuffer.allocate(COPY_BYTES);
            for (long at = 0; at < bytes; at += part.limit()) {
                file.read(part.clear().limit((int) Math.min(COPY_BYTES, bytes - at)), at);
                copy.write(part.flip(), at);
            }
            copy.flush();
        }
        if (!disk.recycle(NAME, file.name())) {
            throw new IOException("messages/" + NAME + " is missing or in use");
        }
        Disk.File moved = disk.create(file.name(), size, ByteBuffer.allocate(0));
        file.close();
        return moved;
    }
}
