package io.jumpmq.store.messages;

import io.jumpmq.store.format.DualSlotFile;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LongSummaryStatistics;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The current segments of a log, oldest first. After {@link #begin}, each change is recorded in the manifest. */
public final class SegmentTable {
    private final TreeMap<Long, Segment> segments = new TreeMap<>();
    private final ArrayDeque<Segment> sealed = new ArrayDeque<>();
    private final long segmentBytes;
    private @Nullable DualSlotFile manifest;
    private long diskBytes;
    private long largestBytes;

    SegmentTable(long segmentBytes) {
        this.segmentBytes = segmentBytes;
    }

    /** Adds a segment that recovery has found. */
    void found(Segment segment) {
        segments.put(segment.number, segment);
    }

    /** Starts recording changes in the manifest. */
    void begin(DualSlotFile openManifest) {
        manifest = openManifest;
    }

    /** Adds a new segment as the newest. */
    void add(Segment segment) throws IOException {
        segments.put(segment.number, segment);
        measure();
        note();
    }

    /** Removes the oldest segment from the log. */
    void remove(Segment oldest) throws IOException {
        segments.remove(oldest.number);
        sealed.remove(oldest);
        measure();
        note();
    }

    /** Frees some of a segment's unused end. */
    void truncate(Segment segment, long size) throws IOException {
        segment.truncate(size);
        measure();
    }

    private void measure() {
        LongSummaryStatistics sizes =
                segments.values().stream().mapToLong(Segment::capacity).summaryStatistics();
        diskBytes = sizes.getSum();
        largestBytes = Math.max(segmentBytes, sizes.getMax());
    }

    private void note() throws IOException {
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
