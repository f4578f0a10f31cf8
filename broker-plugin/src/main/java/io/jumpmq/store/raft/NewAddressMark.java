package io.jumpmq.store.raft;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.MarkFile;
import java.io.IOException;

/** A marker file by which an operator allows a restored node to replace its original at another address. */
public final class NewAddressMark extends MarkFile {
    private static final String NAME = "new-address";

    NewAddressMark(Disk disk) throws IOException {
        super(disk, NAME);
    }

    /** Sets the mark durably. It stays as long as the {@link RestoreMark}. */
    public static void set(Disk disk) throws IOException {
        write(disk, NAME, "This backup may replace its node at another address.");
    }
}
