package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.index.PositionLine;

/**
 * A tenant's newest messages that are not yet sorted into buckets. They are all paged out, and move to their shared lines
 * as they are loaded; see {@link UnsortedLines}. One such line serves all tenants that have no number.
 */
public final class UnsortedLine extends MessageLine {
    /** The number of its tenants' shared lines that have messages of keys that are not parked. */
    private int busyLines;

    private long indexedHead = PositionLine.NONE;

    @Override
    public SharedLine shared() {
        throw new IllegalStateException("an unsorted line belongs to no bucket");
    }

    int busyLines() {
        return busyLines;
    }

    void addBusyLines(int count) {
        busyLines += count;
    }

    /** Returns its first position as of the previous call. */
    long reindex() {
        long before = indexedHead;
        indexedHead = headPosition();
        return before;
    }
}
