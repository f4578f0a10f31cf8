package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The random value in the checksums of a message log. A reused segment file still holds old message bodies, and a client that
 * could compute a checksum could hide a record in one. Each segment has the value in its header. The file {@value #NAME} has
 * another copy, so that a repair can still read a segment whose header is damaged.
 *
 * @param firstSegment the number of the first segment that uses the value; earlier releases wrote the segments before it
 */
public record LogSecret(long value, long firstSegment) {
    public static final String NAME = "secret";

    /** The first format version whose segments have a secret. */
    private static final int FIRST_VERSION = 4;

    /** The stored copy; null if it is missing or corrupt, which loses nothing while the segments' headers are intact. */
    public static @Nullable LogSecret read(Disk disk) throws IOException {
        try {
            long[] numbers = DualSlotFile.read(disk, NAME);
            return new LogSecret(numbers[0], numbers[1]);
        } catch (DamagedException e) {
            return null;
        }
    }

    /**
     * The value that the segments use according to their headers, for a log without an intact copy; null if none uses one.
     *
     * @param numbers the segments, oldest first
     */
    public static @Nullable LogSecret inHeaders(Disk disk, List<Long> numbers) throws IOException {
        long firstSegment = 1;
        for (long number : numbers) {
            try (Disk.File file = disk.open(Segment.name(number))) {
                long value = inHeader(file);
                if (isConfirmed(file, number, value)) {
                    if (value != 0) {
                        return new LogSecret(value, firstSegment);
                    }
                    firstSegment = number + 1;
                }
            }
        }
        return null;
    }

    public void store(Disk disk) throws IOException {
        DualSlotFile.create(disk, NAME, value, firstSegment);
    }

    /** The secret of a segment: the one in its header if the first record confirms that, and otherwise the log's. */
    public static long of(Disk.File file, long number, @Nullable LogSecret ofLog) throws IOException {
        long value = inHeader(file);
        if (isConfirmed(file, number, value)) {
            return value;
        } else if (ofLog != null) {
            return number >= ofLog.firstSegment ? ofLog.value : 0;
        }
        try {
            return Segment.checkHead(file, number) >= FIRST_VERSION ? value : 0;
        } catch (DamagedException e) {
            return 0;
        }
    }

    private static long inHeader(Disk.File file) throws IOException {
        ByteBuffer field = ByteBuffer.allocate(Long.BYTES);
        if (file.size() >= Segment.HEAD_BYTES) {
            file.read(field, Segment.SECRET_AT);
        }
        return field.getLong(0);
    }

    private static boolean isConfirmed(Disk.File file, long number, long value) throws IOException {
        long startEnd = Math.min(file.size(), Segment.HEAD_BYTES + Records.size(2));
        return new SegmentScan(file, Segment.salt(number, value), Segment.HEAD_BYTES, startEnd).next();
    }

    @Override
    public String toString() {
        return "the secret from segment " + firstSegment + " on";
    }
}
