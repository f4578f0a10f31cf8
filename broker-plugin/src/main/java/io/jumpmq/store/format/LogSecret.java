package io.jumpmq.store.format;

import io.jumpmq.store.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongSupplier;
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
     * Stores the value that these segments use, or else a new one.
     *
     * @param segments the log's segments, oldest first
     */
    public static LogSecret create(Disk disk, List<Segment> segments, LongSupplier random) throws IOException {
        long next = segments.isEmpty() ? 1 : segments.get(segments.size() - 1).number + 1;
        LogSecret secret = segments.stream()
                .filter(segment -> segment.secret != 0)
                .findFirst()
                .map(segment -> new LogSecret(segment.secret, segment.number))
                .orElseGet(() -> new LogSecret(random.getAsLong(), next));
        DualSlotFile.create(disk, NAME, secret.value, secret.firstSegment);
        return secret;
    }

    /** The secret of a segment: the one in its header if the first record confirms that, and otherwise the stored copy. */
    public static long of(Disk.File file, long number, @Nullable LogSecret stored) throws IOException {
        ByteBuffer field = ByteBuffer.allocate(Long.BYTES);
        if (file.size() >= Segment.HEAD_BYTES) {
            file.read(field, Segment.SECRET_AT);
        }
        long inHeader = field.getLong(0);
        long startEnd = Math.min(file.size(), Segment.HEAD_BYTES + Records.size(2));
        if (stored == null
                || new SegmentScan(file, Segment.salt(number, inHeader), Segment.HEAD_BYTES, startEnd).next()) {
            return inHeader;
        }
        return number >= stored.firstSegment ? stored.value : 0;
    }

    @Override
    public String toString() {
        return "the secret from segment " + firstSegment + " on";
    }
}
