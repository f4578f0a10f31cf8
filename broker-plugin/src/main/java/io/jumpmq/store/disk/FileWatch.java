package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks after each flush that an open file still has its name. Deleting, renaming or replacing a file modifies its
 * directory, so the file itself is examined only when the directory has changed. That saves disk writes: since Linux
 * 6.13, the first write after a {@code stat} always gives a file a new timestamp, which the next flush may write too.
 */
public final class FileWatch {
    /** Two changes within this time may leave a directory with the same timestamp. */
    static final long TIMESTAMP_RESOLUTION_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Path file;
    private final FileKey key;
    private final Supplier<@Nullable Object> directoryVersion;
    private final LongSupplier nanoTime;

    private @Nullable Object seen;
    private long seenSinceNanos;

    /** Whether the file was found at a time when any further change would have changed {@link #seen}. */
    private boolean isVerified;

    public FileWatch(Path directory, String name) throws IOException {
        this(directory.resolve(name), () -> version(directory), System::nanoTime);
    }

    FileWatch(Path file, Supplier<@Nullable Object> directoryVersion, LongSupplier nanoTime) throws IOException {
        this.file = file;
        this.directoryVersion = directoryVersion;
        this.key = FileKey.of(file);
        this.nanoTime = nanoTime;
    }

    public FileKey key() {
        return key;
    }

    /** As {@link FileKey#require}. */
    public synchronized void check() throws IOException {
        boolean isUnchanged = false;
        if (seen == null || nanoTime.getAsLong() - seenSinceNanos > TIMESTAMP_RESOLUTION_NANOS) {
            Object version = directoryVersion.get();
            isUnchanged = version != null && version.equals(seen);
            if (!isUnchanged) {
                seen = version;
                seenSinceNanos = nanoTime.getAsLong();
                isVerified = false;
            }
        }
        if (!isVerified) {
            key.require(file);
            isVerified = isUnchanged;
        }
    }

    /** A directory's identity and change time, which no program can restore; null if they are unknown. */
    static @Nullable Object version(Path directory) {
        try {
            return directory.getFileSystem().supportedFileAttributeViews().contains("unix")
                    ? Files.readAttributes(directory, "unix:fileKey,ctime")
                    : null;
        } catch (IOException e) {
            return null; // The check of the file reports the cause.
        }
    }
}
