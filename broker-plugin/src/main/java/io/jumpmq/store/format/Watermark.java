package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;

/**
 * Up to where a directory's files have been flushed, noted before anybody is told of it: what is damaged in front of that is no
 * end that was cut short. Notes are written, not flushed: after a power loss they may say less.
 *
 * @param number of the file
 * @param end offset in it; all files before it are flushed whole
 */
public record Watermark(long number, long end) implements Comparable<Watermark> {
    public static final String NAME = "flushed";

    public static final Watermark NOTHING = new Watermark(0, 0);

    /** Up to where this file is flushed at least; nothing is known of files behind. */
    public long endIn(long fileNumber) {
        return fileNumber == number ? end : 0;
    }

    /** Makes a file of it, in place of any that is there. */
    public void create(Disk disk) throws IOException {
        disk.replace(NAME, content());
    }

    public ByteBuffer content() {
        return DualSlotFile.content(number, end);
    }

    public static DualSlotFile open(Disk disk) throws IOException {
        return DualSlotFile.open(disk, NAME);
    }

    /**
     * Reads it.
     *
     * @throws DamagedException when it is not as it was written
     */
    public static Watermark read(Disk disk) throws IOException {
        long[] numbers = DualSlotFile.read(disk, NAME);
        return new Watermark(numbers[0], numbers[1]);
    }

    @Override
    public int compareTo(Watermark other) {
        return Comparator.comparingLong(Watermark::number)
                .thenComparingLong(Watermark::end)
                .compare(this, other);
    }
}
