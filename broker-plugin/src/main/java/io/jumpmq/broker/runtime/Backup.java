package io.jumpmq.broker.runtime;

import java.io.IOException;
import java.util.List;

/**
 * The files of a data directory as they were at one moment. They stay readable, and take disk space, until it is
 * closed.
 */
public interface Backup {
    /** Files are read in parts of this size; a file's last part may be shorter. */
    int PART_BYTES = 1 << 20;

    /** A file, named by its path within the directory. */
    record File(String name, long size) {}

    /** The files in the order in which to copy them. A node refuses to start from a copy that lacks the last ones. */
    List<File> files();

    /** Reads a part of a file, by its index in {@link #files}. */
    byte[] read(int file, long offset) throws IOException;

    void close() throws IOException;
}
