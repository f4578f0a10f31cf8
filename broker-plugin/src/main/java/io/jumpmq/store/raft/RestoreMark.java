package io.jumpmq.store.raft;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.MarkFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A marker file that says that the Raft log was restored from a backup, and may lack later entries and votes. It stays
 * until the node has caught up with its cluster.
 */
public final class RestoreMark extends MarkFile {
    public static final String NAME = "restored";

    private static final String TEXT = "This directory is a backup of a cluster node.";

    /** Reads the mark in the Raft log's directory. */
    RestoreMark(Disk disk) throws IOException {
        super(disk, NAME);
    }

    public static ByteBuffer content() {
        return content(TEXT);
    }

    /** Sets the mark durably. */
    public static void set(Disk disk) throws IOException {
        write(disk, NAME, TEXT);
    }
}
