package io.jumpmq.store;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FileKey;
import io.jumpmq.store.disk.ForwardingDisk;
import io.jumpmq.store.messages.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;

/**
 * Detects when another process deletes, moves or replaces the store's files. Writes to a deleted file succeed while it
 * is open, so each flush checks that its file still exists, and {@link #check} covers the idle files. The segments'
 * summary files are not watched: they can be rebuilt, and so may be deleted at any time.
 */
final class WatchedDisk extends ForwardingDisk {
    private final Path directory;

    /**
     * The identity of each existing file, by name. Guarded by this, so that a file and its entry here change together.
     */
    private final Map<String, FileKey> keys = new HashMap<>();

    WatchedDisk(Path directory, Disk disk) {
        super(disk);
        this.directory = directory;
    }

    /**
     * Checks that every file that the store has created or opened, and not deleted, still exists.
     *
     * @throws IOException for the first file that is missing or replaced
     */
    synchronized void check() throws IOException {
        for (Map.Entry<String, FileKey> file : keys.entrySet()) {
            file.getValue().require(directory.resolve(file.getKey()));
        }
    }

    private File watch(File file) throws IOException {
        Path path = directory.resolve(file.name());
        FileKey key = FileKey.of(path);
        keys.put(file.name(), key);
        return new ForwardingFile(file) {
            @Override
            public void flush() throws IOException {
                super.flush();
                key.require(path);
            }
        };
    }

    @Override
    public synchronized File create(String name, long size, ByteBuffer head) throws IOException {
        return watch(super.create(name, size, head));
    }

    @Override
    public synchronized File open(String name) throws IOException {
        File file = super.open(name);
        return SegmentSummary.isSummary(name) ? file : watch(file);
    }

    @Override
    public synchronized void delete(String name) throws IOException {
        keys.remove(name);
        super.delete(name);
    }

    @Override
    public synchronized boolean recycle(String name, String next) throws IOException {
        keys.remove(name);
        return super.recycle(name, next);
    }

    @Override
    public synchronized void replace(String name, long size, Iterator<ByteBuffer> parts) throws IOException {
        super.replace(name, size, parts);
        if (!SegmentSummary.isSummary(name)) {
            keys.put(name, FileKey.of(directory.resolve(name)));
        }
    }
}
