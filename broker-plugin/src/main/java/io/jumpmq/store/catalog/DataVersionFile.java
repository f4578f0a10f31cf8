package io.jumpmq.store.catalog;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.DualSlotFile;
import java.io.IOException;

/** A number that a cluster member raises as it stores messages, so that an older copy of its data directory has a lower one. */
public final class DataVersionFile {
    public static final String NAME = "version";

    private final Disk disk;
    private volatile long version;

    /** Reads it from a catalog's directory. A missing or damaged file counts as the oldest version. */
    public DataVersionFile(Disk disk) throws IOException {
        this.disk = disk;
        try {
            version = DualSlotFile.read(disk, NAME)[0];
        } catch (DamagedException e) {
            version = 0;
        }
    }

    /** Any thread. */
    public long version() {
        return version;
    }

    /** Writes it durably. One thread at a time. */
    public void write(long next) throws IOException {
        DualSlotFile.create(disk, NAME, next);
        version = next;
    }
}
