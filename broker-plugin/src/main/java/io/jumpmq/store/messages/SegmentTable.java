package io.jumpmq.store.messages;

import io.jumpmq.store.format.DualSlotFile;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The current segments of a log, oldest first. After {@link #begin}, each change is recorded in the manifest. */
public final class SegmentTable {
    private final TreeMap<Long, Segment> segments = new TreeMap<>();
    private final ArrayDeque<Segment> sealed = new ArrayDeque<>();

    /** The number of files of each size above the usual one. */
    private final TreeMap<Long, Integer> largeFiles = new TreeMap<>();

    private final long segmentBytes;
    private @Nullable DualSlotFile manifest;
    private long diskBytes;
    private long largestBytes;

    SegmentTable(long segmentBytes) {
        this.segmentBytes = segmentBytes;
        this.largestBytes = segmentBytes;
    }

    /** Adds a segment that recovery has found. */
    void found(Segment segment) {
        segments.put(segment.number, segment);
    }

    /** Starts recording changes in the manifest. */
    void begin(DualSlotFile openManifest) throws IOException {
        manifest = openManifest;
        for (Segment segment : segments.values()) {
            assert segment.capacity() == segment.file.size()
                    : segment + " has " + segment.file.size() + " bytes, but counts as " + segment.capacity();
            count(segment, 1);
        }
    }

    /** Adds a new segment as the newest. */
    void add(Segment segment) throws IOException {
        assert segments.isEmpty() || segment.number == segments.lastKey() + 1
                : segment + " follows segment " + segments.lastKey();
        segments.put(segment.number, segment);
        count(segment, 1);
        note();
    }

    /** Removes the oldest segment from the log. */
    void remove(Segment oldest) throws IOException {
        assert oldest.number == segments.firstKey() && segments.size() > 1
                : oldest + " is removed from the segments " + segments.keySet();
        assert oldest.liveBytes() == 0 : oldest + " is removed with " + oldest.liveBytes() + " live bytes";
        segments.remove(oldest.number);
        sealed.remove(oldest);
        count(oldest, -1);
        note();
    }

    /** Frees some of a segment's unused end. */
    void truncate(Segment segment, long size) throws IOException {
        count(segment, -1);
        segment.truncate(size);
        count(segment, 1);
    }

    /** Adds a file to the sizes (1), or takes it out of them (-1). */
    private void count(Segment segment, int change) {
        long size = segment.capacity();
        diskBytes += change * size;
        if (size > segmentBytes) {
            largeFiles.merge(size, change, (files, more) -> files + more == 0 ? null : files + more);
            largestBytes = largeFiles.isEmpty() ? segmentBytes : largeFiles.lastKey();
        }
    }

    /** Adds up one figure of all segments. */
    long sum(ToLongFunction<Segment> figure) {
        return segments.values().stream().mapToLong(figure).sum();
    }

    private void note() throws IOException {
        assert diskBytes == sum(Segment::capacity)
                : "the segments have " + sum(Segment::capacity) + " bytes, but count as " + diskBytes;
        if (manifest != null) {
            new Manifest(segments.firstKey(), segments.lastKey(), 0).write(manifest);
        }
    }

    /** Queues a full segment for the writing of its summary. */
    void addSealed(Segment segment) {
        sealed.add(segment);
    }

    /** The next sealed segment whose summary is not written yet; null if there is none. */
    public @Nullable Segment nextSealed() {
        return sealed.poll();
    }

    @Nullable Segment get(long number) {
        return segments.get(number);
    }

    public Segment oldest() {
        return segments.firstEntry().getValue();
    }

    /** The newest segment; null if there is none. */
    public @Nullable Segment newest() {
        return segments.isEmpty() ? null : segments.lastEntry().getValue();
    }

    /** All segments, oldest first. */
    public Collection<Segment> all() {
        return segments.values();
    }

    /** The number of segments. Any thread may read it, and may get a slightly stale value. */
    public int count() {
        return segments.size();
    }

    /** The total size of the segments. Any thread may read it, and may get a slightly stale value. */
    public long diskBytes() {
        return diskBytes;
    }

    /** The size of the largest file, but at least the usual size. */
    long largestBytes() {
        return largestBytes;
    }

    void close() throws IOException {
        for (Segment segment : segments.values()) {
            segment.file.close();
        }
        if (manifest != null) {
            manifest.close();
        }
    }
}
