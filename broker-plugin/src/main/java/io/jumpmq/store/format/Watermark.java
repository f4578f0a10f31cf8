package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;

/**
 * The point up to which a store directory's files are flushed; it has nothing to do with the memory watermark. An
 * invalid record before this point is damage and not a torn write. The point is written to its file after each flush,
 * before the confirms that wait for that flush are sent. That file itself is normally not flushed, so after a power
 * loss the stored point may be too low.
 *
 * @param number the number of the last file with flushed data
 * @param end the offset in that file; all earlier files are completely flushed
 */
public record Watermark(long number, long end) implements Comparable<Watermark> {
    public static final String NAME = "flushed";

    public static final Watermark NOTHING = new Watermark(0, 0);

    /**
     * The flushed offset if this is the watermark's file; 0 for any other file, even an earlier one that is completely
     * flushed.
     */
    public long endIn(long fileNumber) {
        return fileNumber == number ? end : 0;
    }

    /** Creates or replaces the watermark file. */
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
     * Reads the watermark file.
     *
     * @throws DamagedException if it is corrupt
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
