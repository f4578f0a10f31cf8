package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Records which numbered files of a store directory are in use, as a range of numbers. If a file in the range is
 * missing, data was lost; a file outside the range is obsolete.
 *
 * @param first the number of the first file
 * @param last the number of the last file; less than {@code first} if there are no files, or 0 in a new Raft log or
 *     catalog
 * @param snapshotBytes in the catalog, the size of the snapshot file; in the Raft log, the end of the records with
 *     which the file began, including any snapshot; 0 in the message log
 */
public record Manifest(long first, long last, long snapshotBytes) {
    public static final String NAME = "manifest";

    /** The manifest of a directory without files. */
    public static final Manifest EMPTY = new Manifest(1, 0, 0);

    public boolean names(long number) {
        return number >= first && number <= last;
    }

    /** Creates or replaces the manifest file. */
    public void create(Disk disk) throws IOException {
        disk.replace(NAME, content());
    }

    public ByteBuffer content() {
        return DualSlotFile.content(last, first, snapshotBytes);
    }

    public static DualSlotFile open(Disk disk) throws IOException {
        return DualSlotFile.open(disk, NAME);
    }

    /** Writes and flushes both slots in turn, so that later damage to one slot cannot bring back an older manifest. */
    public void write(DualSlotFile into) throws IOException {
        for (int note = 0; note < 2; note++) {
            into.write(last, first, snapshotBytes);
            into.flush();
        }
    }

    /**
     * Reads the manifest and writes it back durably. Startup calls this before it deletes the files that the manifest
     * does not list, because the previous process may have left the manifest only in the page cache.
     */
    public static void rewrite(Disk disk) throws IOException {
        Manifest found = read(disk);
        DualSlotFile file = open(disk);
        try {
            found.write(file);
        } finally {
            file.close();
        }
    }

    /**
     * Reads the manifest file.
     *
     * @throws DamagedException if it is corrupt
     */
    public static Manifest read(Disk disk) throws IOException {
        long[] numbers = DualSlotFile.read(disk, NAME);
        return new Manifest(numbers[1], numbers[0], numbers[2]);
    }
}
