package io.jumpmq.release;

import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FileDisk;
import io.jumpmq.store.format.LogSecret;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** What the files of a message log show. Tests use it to check that a recorded directory has what it was recorded for. */
public final class RecordedLog {
    /**
     * The file of one segment.
     *
     * @param messages how many messages it has, live or not
     * @param staleMessages how many intact messages of earlier segments lie behind its last record
     */
    public record SegmentFile(int version, long fileBytes, int messages, int staleMessages) {}

    private final List<SegmentFile> segments = new ArrayList<>();
    private final Set<Integer> stateKeys = new TreeSet<>();
    private final Set<String> headers = new TreeSet<>();

    private RecordedLog() {}

    /** Reads a data directory without changing it. */
    public static RecordedLog of(Path directory) throws IOException {
        RecordedLog log = new RecordedLog();
        Disk disk = new FileDisk(directory.resolve("messages"));
        Manifest manifest = Manifest.read(disk);
        for (long number = manifest.first(); number <= manifest.last(); number++) {
            try (Disk.File file = disk.open(Segment.name(number))) {
                log.read(new Segment(number, file, LogSecret.of(file, number, null)));
            }
        }
        return log;
    }

    /** Oldest first. */
    public List<SegmentFile> segments() {
        return segments;
    }

    public SegmentFile last() {
        return segments.get(segments.size() - 1);
    }

    /** The keys of the state records, as {@code docs/internals/store-format.md} lists them. */
    public Set<Integer> stateKeys() {
        return stateKeys;
    }

    /** The names of the messages' headers. */
    public Set<String> headers() {
        return headers;
    }

    private void read(Segment segment) throws IOException {
        int messages = 0;
        SegmentScan scan = segment.scan(Segment.HEAD_BYTES, segment.capacity());
        while (scan.next()) {
            if (scan.type() != Records.MESSAGE) {
                continue;
            }
            ByteBuffer payload = scan.buffer().slice(scan.payloadAt(), scan.length());
            if (Records.format(payload, 0) == StateFormat.INSTANCE.number()) {
                stateKeys.add((int) StateFormat.kindOf(Records.message(payload, StateFormat.INSTANCE, null)));
            } else {
                messages++;
                headers.addAll(Records.message(payload, BasicFormat.INSTANCE, null)
                        .header()
                        .headers()
                        .toMap()
                        .keySet());
            }
        }
        segments.add(new SegmentFile(
                Segment.checkHead(segment.file, segment.number),
                segment.capacity(),
                messages,
                staleMessages(segment, scan.offset())));
    }

    /** Counts the messages from an offset on whose checksums have the salt of an earlier segment. */
    private static int staleMessages(Segment segment, long from) throws IOException {
        int messages = 0;
        for (long earlier = 1; earlier < segment.number; earlier++) {
            SegmentScan scan =
                    new SegmentScan(segment.file, Segment.salt(earlier, segment.secret), from, segment.capacity());
            while (scan.next() || (scan.skip() && scan.next())) {
                messages += scan.type() == Records.MESSAGE ? 1 : 0;
            }
        }
        return messages;
    }
}
