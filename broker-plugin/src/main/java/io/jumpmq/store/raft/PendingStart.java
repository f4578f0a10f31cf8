package io.jumpmq.store.raft;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.MarkFile;
import io.jumpmq.store.disk.NotWrittenException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * Says that the cluster has not admitted this start of the directory yet, and which was the last that it has admitted. If the
 * cluster knows a later one, the node has run on another directory since. A marker file keeps the number across starts that
 * are refused or interrupted.
 */
public final class PendingStart {
    private static final String NAME = "starting";

    private static final class Mark extends MarkFile {
        Mark(Disk disk) throws IOException {
            super(disk, NAME);
        }

        static void set(Disk disk, long admitted) throws IOException {
            write(disk, NAME, admitted + "\nThe cluster has admitted no later start of this directory.");
        }

        static Optional<Long> admitted(Disk disk) throws IOException {
            return value(disk, NAME, "\\d{1,18}").map(Long::valueOf);
        }
    }

    private final Disk disk;
    private final Mark mark;
    private final long admitted;
    private final boolean isRestored;
    private volatile boolean isSet = true;

    /**
     * Sets the mark, unless an earlier start has left it.
     *
     * @param previous the number of the directory's previous start
     */
    PendingStart(Disk disk, long previous) throws IOException {
        try {
            if (!new Mark(disk).isSet()) {
                Mark.set(disk, previous);
            }
        } catch (NotWrittenException e) {
            // A node with a full disk must start, and this start is checked without the mark.
        }
        this.disk = disk;
        this.mark = new Mark(disk);
        this.admitted = mark.isSet() ? Mark.admitted(disk).orElse(previous) : previous;
        this.isRestored = new RestoreMark(disk).isSet();
    }

    public boolean isSet() {
        return isSet;
    }

    /** The number of the directory's last start that the cluster has admitted. */
    public long admitted() {
        return admitted;
    }

    /** Whether the directory had a {@link RestoreMark} when this start began. */
    public boolean isRestored() {
        return isRestored;
    }

    /** Clears the mark. Call it before the cluster records this start. */
    public void admit() {
        try {
            clearMark();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        isSet = false;
    }

    private void clearMark() throws IOException {
        try {
            mark.clear();
        } catch (NotWrittenException e) {
            disk.delete(NAME); // This needs no free space.
        }
    }
}
