package io.jumpmq.store.catalog;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.MarkFile;
import java.io.IOException;

/**
 * A marker file that says that a store repair may have lost messages, or the records that messages were deleted. It
 * stays until the node has reported the loss to its cluster.
 */
public final class LostDataMark extends MarkFile {
    public static final String NAME = "repaired";

    /** Reads the mark in a catalog's directory. */
    public LostDataMark(Disk disk) throws IOException {
        super(disk, NAME);
    }

    /** Sets the mark durably. */
    public static void set(Disk disk) throws IOException {
        write(disk, NAME, "This directory was repaired.");
    }
}
