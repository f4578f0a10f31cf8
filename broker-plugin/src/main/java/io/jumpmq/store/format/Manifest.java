package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Which files of a directory count: what it names and is not there was removed, and what is there and not named is of no use.
 *
 * @param first number of the first file
 * @param last number of the last file; less than {@code first}: there is none
 * @param snapshotBytes size of the catalog's snapshot; 0 in the message log
 */
public record Manifest(long first, long last, long snapshotBytes) {
    public static final String NAME = "manifest";

    /** Of a directory in which nothing was written yet. */
    public static final Manifest EMPTY = new Manifest(1, 0, 0);

    public boolean names(long number) {
        return number >= first && number <= last;
    }

    /** Makes a file of it, in place of any that is there. */
    public void create(Disk disk) throws IOException {
        disk.replace(NAME, content());
    }

    public ByteBuffer content() {
        return DualSlotFile.content(last, first, snapshotBytes);
    }

    public static DualSlotFile open(Disk disk) throws IOException {
        return DualSlotFile.open(disk, NAME);
    }

    /** Makes it the one that counts, whichever of its two notes is damaged later: no older one is left to be taken for it. */
    public void write(DualSlotFile into) throws IOException {
        for (int note = 0; note < 2; note++) {
            into.write(last, first, snapshotBytes);
            into.flush();
        }
    }

    /**
     * Writes the manifest again as it reads now. A start calls this before it deletes the files that the manifest does not name: the
     * last process may have left the manifest only in the page cache.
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
     * Reads it.
     *
     * @throws DamagedException when it is not as it was written
     */
    public static Manifest read(Disk disk) throws IOException {
        long[] numbers = DualSlotFile.read(disk, NAME);
        return new Manifest(numbers[1], numbers[0], numbers[2]);
    }
}
