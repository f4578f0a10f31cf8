package io.jumpmq.store.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A file lock that keeps a second server out of a directory. The operating system releases it when the process ends.
 */
public final class StoreLock implements Closeable {
    private static final String NAME = "lock";

    /**
     * The directories that this process has locked. They are tracked here because opening and closing the lock file a
     * second time, to test the lock, would make the operating system release it.
     */
    private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private final FileChannel channel;
    private final FileKey key;

    private StoreLock(Path directory, FileChannel channel, FileKey key) {
        this.directory = directory;
        this.channel = channel;
        this.key = key;
    }

    /**
     * Takes the lock.
     *
     * @param orElse the advice that an error message ends with
     * @throws IOException if another server holds the lock, or the directory cannot be used
     */
    public static StoreLock take(Path directory, String orElse) throws IOException {
        try {
            Path held = made(directory).toRealPath();
            if (!HELD.add(held)) {
                throw isUsed(directory, orElse);
            }
            try {
                return lock(held, directory, orElse);
            } catch (IOException | RuntimeException e) {
                HELD.remove(held);
                throw e;
            }
        } catch (FileSystemException e) {
            throw new IOException(
                    FileFailure.text(directory, "used as the data directory", e)
                            + ". The user that runs JumpMQ must own it and have write access; change that, or "
                            + orElse,
                    e);
        }
    }

    /**
     * Creates the directory if necessary. A new one is not world-readable, because it holds messages and password
     * hashes.
     */
    private static Path made(Path directory) throws IOException {
        return Directories.create(directory, PrivateFiles.permissions(directory, "rwxr-x---"));
    }

    private static StoreLock lock(Path held, Path directory, String orElse) throws IOException {
        Path file = held.resolve(NAME);
        FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        if (channel.tryLock() == null) {
            channel.close();
            throw isUsed(directory, orElse);
        }
        return new StoreLock(held, channel, FileKey.of(file));
    }

    private static IOException isUsed(Path directory, String orElse) {
        return new IOException("another JumpMQ uses the directory " + directory + ": stop it, or " + orElse);
    }

    /**
     * Checks that the lock file is still in the directory, so that no other server can use the directory.
     *
     * @throws IOException if the file was deleted or replaced
     */
    public void check() throws IOException {
        key.require(directory.resolve(NAME));
    }

    @Override
    public void close() throws IOException {
        HELD.remove(directory);
        channel.close();
    }
}
