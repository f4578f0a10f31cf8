package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A small file that stores three numbers and survives a torn write. It has two slots for them, each in its own sector.
 * A write overwrites the older slot, so one slot is always valid and a write needs no free disk space. The slot with
 * the greater triple, compared first number first, counts as the current one. Calls may come from any thread, one at a
 * time.
 */
public final class DualSlotFile {
    private static final long MAGIC = 0x4a554d504d51_4e32L; // "JUMPMQN2"
    private static final int NUMBERS = 3;
    private static final int SECTOR = 512;
    private static final int SIZE = 2 * SECTOR;
    private static final int NOTE = (1 + NUMBERS) * Long.BYTES + Integer.BYTES;

    private final Disk.File file;
    private final ByteBuffer note = ByteBuffer.allocate(NOTE);
    private int next;

    private DualSlotFile(Disk.File file, int next) {
        this.file = file;
        this.next = next;
    }

    /** Creates or replaces the file, with the same numbers in both slots. */
    public static void create(Disk disk, String name, long... numbers) throws IOException {
        disk.replace(name, content(numbers));
    }

    /** The content of a file with the same numbers in both slots. */
    public static ByteBuffer content(long... numbers) {
        ByteBuffer out = ByteBuffer.allocate(SIZE);
        put(out.slice(0, NOTE), numbers);
        put(out.slice(SECTOR, NOTE), numbers);
        return out;
    }

    static DualSlotFile open(Disk disk, String name) throws IOException {
        Disk.File file = disk.open(name);
        return new DualSlotFile(file, isLater(read(file, SECTOR), read(file, 0)) ? 0 : SECTOR);
    }

    /**
     * Reads the current slot.
     *
     * @throws DamagedException if both slots are corrupt, or the file is missing
     */
    public static long[] read(Disk disk, String name) throws IOException {
        if (!disk.list().contains(name)) {
            throw new DamagedException(name, 0, "the file is missing");
        }
        try (Disk.File file = disk.open(name)) {
            long[] first = read(file, 0);
            long[] second = read(file, SECTOR);
            long[] counts = isLater(second, first) ? second : first;
            if (counts == null) {
                throw new DamagedException(name, 0, "both of its slots are corrupt");
            }
            return counts;
        }
    }

    /** Whether the first slot supersedes the second. Null stands for a corrupt slot. */
    private static boolean isLater(long @Nullable [] note, long @Nullable [] other) {
        return note != null && (other == null || Arrays.compare(note, other) > 0);
    }

    private static long @Nullable [] read(Disk.File file, int at) throws IOException {
        if (file.size() < at + NOTE) {
            return null;
        }
        ByteBuffer in = ByteBuffer.allocate(NOTE);
        file.read(in, at);
        in.flip();
        long magic = in.getLong();
        long[] numbers = {in.getLong(), in.getLong(), in.getLong()};
        return magic == MAGIC && Records.checksum(in) == in.getInt() ? numbers : null;
    }

    /** Overwrites the older slot. {@link #flush} makes the write durable. */
    public synchronized void write(long... numbers) throws IOException {
        assert !isBelowLastWrite(numbers)
                : file.name() + " falls to " + Arrays.toString(numbers) + " from "
                        + List.of(lastWritten(0), lastWritten(1), lastWritten(2));
        file.write(put(note.clear(), numbers).flip(), next);
        next = next == 0 ? SECTOR : 0;
    }

    private boolean isBelowLastWrite(long[] numbers) {
        int i = 0;
        while (i < numbers.length && numbers[i] == lastWritten(i)) {
            i++;
        }
        return note.getLong(0) == MAGIC && i < numbers.length && numbers[i] < lastWritten(i);
    }

    private long lastWritten(int index) {
        return note.getLong((1 + index) * Long.BYTES);
    }

    public void flush() throws IOException {
        file.flush();
    }

    public void close() throws IOException {
        file.close();
    }

    private static ByteBuffer put(ByteBuffer out, long... numbers) {
        out.putLong(MAGIC);
        for (int i = 0; i < NUMBERS; i++) {
            out.putLong(i < numbers.length ? numbers[i] : 0);
        }
        return out.putInt(Records.checksum(out));
    }
}
