package io.jumpmq.store.catalog;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A file that says that a repair may have removed messages or deletions, until the node has reported that to its cluster. */
public final class LostDataMark {
    public static final String NAME = "repaired";

    private static final String TEXT = "This directory was repaired. Do not delete this file.\n";

    private final Disk disk;
    private volatile boolean isSet;

    /** Reads the mark in a catalog's directory. */
    public LostDataMark(Disk disk) throws IOException {
        this.disk = disk;
        this.isSet = disk.list().contains(NAME) && disk.read(NAME).hasRemaining();
    }

    /** Sets it durably. */
    public static void set(Disk disk) throws IOException {
        disk.replace(NAME, US_ASCII.encode(TEXT));
    }

    /** Any thread. */
    public boolean isSet() {
        return isSet;
    }

    /** Empties the file first, because a deletion alone is not durable. */
    public void clear() throws IOException {
        if (isSet) {
            disk.replace(NAME, ByteBuffer.allocate(0));
            isSet = false;
            disk.delete(NAME);
        }
    }
}
