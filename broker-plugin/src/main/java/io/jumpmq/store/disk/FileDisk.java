package io.jumpmq.store.disk;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** A directory in the file system. Every error names the affected file. */
public final class FileDisk implements Disk {
    private static final String UNFINISHED = ".tmp";

    /**
     * The zeros that fill a new file are flushed in parts of this size. A concurrent flush for publisher confirms then
     * waits behind one part at most, and not behind the whole file.
     */
    private static final int ZEROS_PER_FLUSH = 4 * ZERO_BYTES;

    /**
     * How often a file operation is attempted on Windows, where a virus scanner or another program may briefly hold the
     * file. All attempts together take 5 s.
     */
    private static final int SHARING_ATTEMPTS = 100;

    private static final long SHARING_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Path directory;

    /** Guarded by itself. */
    private final Set<ChannelFile> openFiles = new HashSet<>();

    /** The files that will keep the content of a recycled one when they are created. */
    private final Set<String> recycled = ConcurrentHashMap.newKeySet();

    /** Whether the directory may still have to be created before its first file. */
    private boolean isMissing;

    private FileDisk(Path directory, boolean isMissing) {
        this.directory = directory;
        this.isMissing = isMissing;
    }

    /** Creates the directory if it does not exist. */
    public FileDisk(Path directory) throws IOException {
        this(directory, true);
        make();
    }

    /** Returns a disk whose directory is created with its first file. */
    public static FileDisk madeWhenNeeded(Path directory) throws IOException {
        return Files.isDirectory(directory) ? new FileDisk(directory) : new FileDisk(directory, true);
    }

    private void make() throws IOException {
        try {
            Directories.createInStore(directory);
            isMissing = false;
        } catch (IOException e) {
            throw FileFailure.of(directory, "created", e);
        }
    }

    @Override
    public List<String> list() throws IOException {
        return names().stream().filter(name -> !name.endsWith(UNFINISHED)).toList();
    }

    private List<String> names() throws IOException {
        if (isMissing) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> String.valueOf(file.getFileName()))
                    .toList();
        } catch (IOException e) {
            throw FileFailure.of(directory, "listed", e);
        }
    }

    @Override
    public File create(String name, long size, ByteBuffer head) throws IOException {
        boolean isRecycled = recycled.remove(name);
        put(name, size, channel -> {
            long from = isRecycled ? channel.size() : 0;
            // Writing zeros allocates the blocks, so that later flushes need not update the file's metadata.
            ByteBuffer zeros = ByteBuffer.allocateDirect((int) Math.min(ZERO_BYTES, size));
            for (long at = from; at < size; at += zeros.limit()) {
                zeros.clear().limit((int) Math.min(zeros.capacity(), size - at));
                writeFully(channel, zeros, at);
                if (at > from && (at - from) % ZEROS_PER_FLUSH == 0) {
                    channel.force(false);
                }
            }
            writeFully(channel, head, 0);
        });
        return open(name);
    }

    @Override
    public File open(String name) throws IOException {
        Path file = directory.resolve(name);
        synchronized (openFiles) {
            try {
                ChannelFile opened = new ChannelFile(
                        file, FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE));
                openFiles.add(opened);
                return opened;
            } catch (IOException e) {
                throw FileFailure.of(file, "opened", e);
            }
        }
    }

    /**
     * Renames a file for reuse. A file that is still open, as it is during a backup, must keep its content, and is
     * deleted instead.
     */
    @Override
    public boolean recycle(String name, String next) throws IOException {
        Path file = directory.resolve(name);
        Path reused = directory.resolve(next + UNFINISHED);
        try {
            synchronized (openFiles) {
                if (!handles(file).isEmpty() || !Files.isRegularFile(file)) {
                    change(() -> Files.deleteIfExists(file));
                    return false;
                }
                change(() -> Files.move(file, reused, StandardCopyOption.ATOMIC_MOVE));
            }
            // Flush the rename before the file is overwritten, or a crash could leave new content under the old name.
            change(() -> Directories.flushName(reused));
        } catch (IOException e) {
            throw FileFailure.of(file, "reused", e);
        }
        recycled.add(next);
        return true;
    }

    @Override
    public void deleteUnfinished() throws IOException {
        for (String name :
                names().stream().filter(name -> name.endsWith(UNFINISHED)).toList()) {
            delete(name);
        }
    }

    @Override
    public void delete(String name) throws IOException {
        Path file = directory.resolve(name);
        try {
            change(() -> Files.deleteIfExists(file));
        } catch (IOException e) {
            throw FileFailure.of(file, "deleted", e);
        }
    }

    @Override
    public void replace(String name, long size, Iterator<ByteBuffer> parts) throws IOException {
        put(name, size, channel -> {
            long at = 0;
            while (parts.hasNext()) {
                ByteBuffer part = parts.next();
                int bytes = part.remaining();
                writeFully(channel, part, at);
                at += bytes;
            }
            assert at == size : name + " got " + at + " bytes instead of " + size;
        });
    }

    /** Writes the content of a new file. */
    private interface Filling {
        void fill(FileChannel channel) throws IOException;
    }

    /**
     * Creates or replaces a file atomically, by writing and flushing it under a temporary name and then renaming it.
     */
    private void put(String name, long size, Filling filling) throws IOException {
        if (isMissing) {
            make();
        }
        Path file = directory.resolve(name);
        Path unfinished = directory.resolve(name + UNFINISHED);
        try (FileChannel channel = FileChannel.open(unfinished, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            filling.fill(channel.truncate(size));
            channel.force(true);
        } catch (IOException e) {
            NotWrittenException told = new NotWrittenException(FileFailure.text(file, "written", e), e);
            try {
                Files.deleteIfExists(unfinished); // Do not let a partial file take up scarce space.
            } catch (IOException again) {
                told.addSuppressed(again);
            }
            throw told;
        }
        try {
            if (Files.isDirectory(file)) {
                Files.move(file, free(name + DAMAGED_SUFFIX)); // A directory is in the way.
            }
            if (!Directories.isPosix(file)) {
                for (ChannelFile replaced : handles(file)) {
                    replaced.close();
                }
            }
            change(() ->
                    Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
            change(() -> Directories.flushName(file));
        } catch (IOException e) {
            throw FileFailure.of(file, "created or replaced", e);
        }
    }

    private List<ChannelFile> handles(Path file) {
        synchronized (openFiles) {
            return openFiles.stream().filter(open -> open.path.equals(file)).toList();
        }
    }

    /** An operation that Windows refuses while another program has the file open. */
    private interface NameChange {
        void run() throws IOException;
    }

    /**
     * Runs the operation, and retries it on Windows while another program holds the file. A failed flush is never
     * retried, because it is not a {@link FileSystemException}.
     */
    private void change(NameChange change) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                change.run();
                return;
            } catch (FileSystemException e) {
                if (Directories.isPosix(directory) || attempt == SHARING_ATTEMPTS) {
                    throw e;
                }
                LockSupport.parkNanos(SHARING_PAUSE_NANOS);
            }
        }
    }

    /** Returns this name, or a variant of it that is not in use. */
    private Path free(String name) {
        Path free = directory.resolve(name);
        for (int copy = 2; Files.exists(free); copy++) {
            free = directory.resolve(name + "." + copy);
        }
        return free;
    }

    @Override
    public long usableBytes() throws IOException {
        long usable = directory.toFile().getUsableSpace(); // Files.getFileStore would fail in a chroot.
        if (usable == 0 && directory.toFile().getTotalSpace() == 0) { // java.io.File reports a failure as 0.
            throw new IOException("cannot read the free disk space of " + directory + ": check that it exists");
        }
        return usable;
    }

    /** Writes the whole buffer. One call of the channel may write only a part of it. */
    static void writeFully(FileChannel channel, ByteBuffer from, long at) throws IOException {
        long position = at;
        while (from.hasRemaining()) {
            position += channel.write(from, position);
        }
    }

    /** Fills the whole buffer. One call of the channel may fill only a part of it. */
    static void readFully(FileChannel channel, Path path, ByteBuffer into, long at) throws IOException {
        long position = at;
        while (into.hasRemaining()) {
            int read;
            try {
                read = channel.read(into, position);
            } catch (IOException e) {
                throw FileFailure.of(path, "read", e);
            }
            if (read < 0) {
                throw new EOFException(path + " ends unexpectedly at offset " + position);
            }
            position += read;
        }
    }

    private final class ChannelFile implements File {
        private final Path path;
        private final FileChannel channel;

        ChannelFile(Path path, FileChannel channel) {
            this.path = path;
            this.channel = channel;
        }

        @Override
        public String name() {
            return String.valueOf(path.getFileName());
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void read(ByteBuffer into, long at) throws IOException {
            readFully(channel, path, into, at);
        }

        @Override
        public void write(ByteBuffer from, long at) throws IOException {
            try {
                writeFully(channel, from, at);
            } catch (IOException e) {
                throw FileFailure.of(path, "written", e);
            }
        }

        @Override
        public void flush() throws IOException {
            try {
                channel.force(false);
            } catch (IOException e) {
                throw FileFailure.of(path, "flushed", e);
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            try {
                channel.truncate(size);
            } catch (IOException e) {
                throw FileFailure.of(path, "truncated", e);
            }
        }

        @Override
        public void close() throws IOException {
            channel.close();
            synchronized (openFiles) {
                openFiles.remove(this);
            }
        }
    }
}
