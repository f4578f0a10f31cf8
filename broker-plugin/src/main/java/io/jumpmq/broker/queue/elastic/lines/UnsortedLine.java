package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.index.PositionList;

/**
 * Messages whose buckets are not known yet, or that wait for a free {@link SharedLine}. They are all paged out. Each tenant
 * has one such line, and the queue has a further one for messages whose tenants are not known; see {@link Sorting}.
 */
public final class UnsortedLine extends MessageLine {
    /** The number of its tenant's shared lines with messages of keys that are not parked. The common line instead counts the
     * tenants without a number that have such a line. */
    private int busyLines;

    private long indexedHead = PositionList.NONE;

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
