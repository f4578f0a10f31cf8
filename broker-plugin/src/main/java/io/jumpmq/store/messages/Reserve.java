package io.jumpmq.store.messages;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Allocated files of a segment's size, one for each {@link GrowingFile}, which moves into it if another program fills the disk.
 * A stop leaves them, so that the next start has their space. One thread at a time may use this.
 */
final class Reserve {
    static final List<String> NAMES = List.of("reserve", "reserve.2");

    private static final int COPY_BYTES = 256 << 10;

    private final Disk disk;
    private final long size;
    private int files;

    Reserve(Disk disk, long size) {
        this.disk = disk;
        this.size = size;
    }

    int files() {
        return files;
    }

    /** Creates files until there are this many. */
    void allocate(int count) throws IOException {
        assert count <= NAMES.size() : count + " files would grow, but only the current segment and the next one may";
        for (; files < count; files++) {
            disk.create(NAMES.get(files), size, ByteBuffer.allocate(0)).close();
        }
    }

    /** Gives up a file, and returns its name. The caller must reuse or delete it. */
    String release() {
        assert files > 0 : "no reserve file is left";
        return NAMES.get(--files);
    }

    /** Copies the first bytes of a file into one of these, which then atomically replaces it. That needs no free space. */
    Disk.File replace(Disk.File file, long bytes) throws IOException {
        assert bytes <= size : bytes + " bytes of " + file.name() + " do not fit into a reserve of " + size;
        String name = release();
        try (Disk.File copy = disk.open(name)) {
            ByteBuffer part = ByteBuffer.allocate(COPY_BYTES);
            for (long at = 0; at < bytes; at += part.limit()) {
                file.read(part.clear().limit((int) Math.min(COPY_BYTES, bytes - at)), at);
                copy.write(part.flip(), at);
            }
            copy.flush();
        }
        if (!disk.recycle(name, file.name())) {
            throw new IOException("messages/" + name + " is missing or in use");
        }
        Disk.File moved = disk.create(file.name(), size, ByteBuffer.allocate(0));
        file.close();
        return moved;
    }
}
