package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;

/**
 * A directory of files: either a real one, or a simulated one that loses unflushed data. An open file outlives its
 * deletion, but may be closed when another file replaces it.
 */
public interface Disk {
    /** Suffix of a damaged file that is kept beside its replacement. */
    String DAMAGED_SUFFIX = ".damaged";

    /** How many zeros are written with one call. */
    int ZERO_BYTES = 256 << 10;

    /** The names of the existing files. */
    List<String> list() throws IOException;

    /**
     * Atomically and durably creates a fully allocated file that contains {@code head} followed by zeros, or by the rest
     * of the file that was {@linkplain #recycle recycled} for it.
     *
     * @throws FlushFailedException if the directory cannot be flushed; so do {@link #recycle} and {@link #replace}
     */
    File create(String name, long size, ByteBuffer head) throws IOException;

    /** Opens an existing file. */
    File open(String name) throws IOException;

    /** The whole content of a file. */
    default ByteBuffer read(String name) throws IOException {
        try (File file = open(name)) {
            ByteBuffer content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            return content.flip();
        }
    }

    /** Deletes a file if it exists. */
    void delete(String name) throws IOException;

    /**
     * Removes a file's name. The disk keeps its blocks and their content if it can, and reuses them when the file named {@code
     * next} is {@linkplain #create created}.
     *
     * @return false if the file was deleted instead
     */
    boolean recycle(String name, String next) throws IOException;

    /** Deletes what an earlier process has left of the files that it was creating or recycling. */
    void deleteUnfinished() throws IOException;

    /** Creates or replaces a file atomically and durably: a crash leaves either the old or the new content. */
    default void replace(String name, ByteBuffer content) throws IOException {
        replace(name, content.remaining(), List.of(content).iterator());
    }

    /** The same for content that comes in parts, so that a large file need not be in memory at once. */
    void replace(String name, long size, Iterator<ByteBuffer> parts) throws IOException;

    /** The free space on the disk. */
    long usableBytes() throws IOException;

    /** An open file. Any thread may read or flush it; the other methods must be called by one thread at a time. */
    interface File extends AutoCloseable {
        String name();

        long size() throws IOException;

        /**
         * Fills the buffer from this offset on.
         *
         * @throws java.io.EOFException if the file ends before the buffer is full
         */
        void read(ByteBuffer into, long at) throws IOException;

        /** Writes all of the buffer. */
        void write(ByteBuffer from, long at) throws IOException;

        /** Fills a range with zeros, so that the disk allocates it. */
        default void zero(long from, long to) throws IOException {
            for (long at = from; at < to; at += ZERO_BYTES) {
                write(ByteBuffer.allocate((int) Math.min(to - at, ZERO_BYTES)), at);
            }
        }

        /**
         * Returns when everything written so far is durable, provided that no flush has failed: see {@link
         * FailStopDisk}.
         */
        void flush() throws IOException;

        void truncate(long size) throws IOException;

        @Override
        void close() throws IOException;
    }
}
