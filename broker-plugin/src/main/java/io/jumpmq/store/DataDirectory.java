package io.jumpmq.store;

import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.ProgressDisk;
import io.jumpmq.store.disk.StoreLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A data directory in the file system, locked against other servers until it is closed. */
final class DataDirectory implements DirectoryGuard {
    private final Path path;
    private final StoreLock lock;
    private final List<WatchedDisk> watched = new ArrayList<>();
    private final StoreDisks disks;

    private DataDirectory(Path path, StoreLock lock, Consumer<String> progress) throws IOException {
        this.path = path.toAbsolutePath();
        this.lock = lock;
        this.disks = StoreDisks.of(path).map((name, disk) -> new ProgressDisk(watch(name, disk), name, progress));
    }

    /**
     * Locks a directory, and creates it if it does not exist.
     *
     * @param progress receives a description of each read and each new file
     */
    static DataDirectory open(Path path, Consumer<String> progress) throws IOException {
        StoreLock lock = StoreLock.take(path, "choose another directory with --data-dir DIRECTORY");
        try {
            return new DataDirectory(path, lock, progress);
        } catch (IOException e) {
            lock.close();
            throw e;
        }
    }

    static void delete(Path path) throws IOException {
        try (StoreLock lock = StoreLock.take(path, "keep the directory")) {
            for (String name : List.of(StoreDisks.CONSENSUS, StoreDisks.CATALOG, StoreDisks.MESSAGES)) {
                Path folder = path.resolve(name);
                if (Files.isDirectory(folder)) {
                    lock.check();
                    try (Stream<Path> files = Files.list(folder)) {
                        for (Path file : files.toList()) {
                            Files.delete(file);
                        }
                    }
                    Files.delete(folder);
                }
            }
        }
    }

    private Disk watch(String name, Disk disk) {
        WatchedDisk watching = new WatchedDisk(path.resolve(name), disk);
        watched.add(watching);
        return watching;
    }

    StoreDisks disks() {
        return disks;
    }

    @Override
    public void check() throws IOException {
        lock.check();
    }

    @Override
    public void checkFiles() throws IOException {
        lock.check();
        for (WatchedDisk disk : watched) {
            disk.check();
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
