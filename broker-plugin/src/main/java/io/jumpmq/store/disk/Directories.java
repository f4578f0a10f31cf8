package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates directories and file names that survive a power loss. A name is an entry in its parent directory, and is
 * durable only once that directory is flushed.
 */
final class Directories {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    private Directories() {}

    /** Creates a directory and its missing ancestors, and flushes the entry of each. Returns the directory. */
    static Path create(Path directory, FileAttribute<?>... attributes) throws IOException {
        Path absolute = directory.toAbsolutePath();
        Path existing = absolute;
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        Files.createDirectories(directory, attributes);
        for (Path made = absolute; made != null && !made.equals(existing); made = made.getParent()) {
            flushEntry(made);
        }
        try {
            flushEntry(existing); // The part of the path that existed may be unflushed too.
        } catch (IOException e) {
            // That directory's parent does not belong to the store: it may be unreadable, or on a read-only file
            // system.
            LOG.debug("Cannot flush the directory above {}: {}", existing, e.toString());
        }
        return directory;
    }

    /**
     * As {@link #create}, for a directory in the data directory, whose flush must succeed. It is closed to other users,
     * because the data directory itself may be open to them, as a volume's mount point is.
     */
    static void createInStore(Path directory) throws IOException {
        if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
            flushEntry(directory);
        } else {
            create(directory);
        }
        PrivateFiles.closeToOthers(directory, LOG::warn);
    }

    private static void flushEntry(Path directory) throws IOException {
        Path parent = directory.toRealPath().getParent();
        if (parent != null && isPosix(parent)) {
            flush(parent, StandardOpenOption.READ);
        }
    }

    /** False on Windows, which has no POSIX permissions, and can neither open a directory nor replace an open file. */
    static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    /** Makes a file's new name durable. On Windows, flushing the file commits NTFS's journal, and so its name. */
    static void flushName(Path file) throws IOException {
        if (isPosix(file)) {
            flush(file.resolveSibling(""), StandardOpenOption.READ);
        } else {
            flush(file, StandardOpenOption.WRITE);
        }
    }

    private static void flush(Path path, StandardOpenOption access) throws IOException {
        try (FileChannel channel = FileChannel.open(path, access)) {
            try {
                channel.force(true);
            } catch (IOException e) {
                throw new FlushFailedException(FileFailure.text(path, "flushed", e), e);
            }
        }
    }
}
