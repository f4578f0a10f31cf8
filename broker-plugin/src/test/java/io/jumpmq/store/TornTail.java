package io.jumpmq.store;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FileDisk;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/** Creates the torn write that a power loss leaves in real files. */
public final class TornTail {
    private TornTail() {}

    /** Writes the first half of an entry after the last record of a data directory's Raft log. */
    public static void addToConsensusLog(Path directory) throws IOException {
        Disk disk = new FileDisk(directory.resolve(StoreDisks.CONSENSUS));
        long number = Manifest.read(disk).last();
        try (Disk.File file = disk.open(Segment.name(number))) {
            SegmentScan scan = new SegmentScan(file, number, Segment.HEAD_BYTES, file.size());
            while (scan.next()) {
                // Skips to the end of the records.
            }
            byte[] payload = new byte[1_024];
            Arrays.fill(payload, Records.ENTRY);
            ByteBuffer record = ByteBuffer.allocate(Records.padded(Records.ENVELOPE + payload.length));
            new Records().seal(record.position(Records.ENVELOPE).put(payload), 0, number, scan.offset());
            file.write(record.flip().limit(payload.length / 2), scan.offset());
        }
    }
}
