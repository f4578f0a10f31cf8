package io.jumpmq.broker.queue.delay;

import java.util.Arrays;
import java.util.function.LongBinaryOperator;

/**
 * A min-heap of messages by due time, then by position, in 16 bytes each. It grows and shrinks in chunks, so it is
 * never copied.
 */
public final class DueHeap {
    public static final int ENTRY_BYTES = 2 * Long.BYTES;

    private static final int CHUNK_BITS = 10;
    private static final int CHUNK_ENTRIES = 1 << CHUNK_BITS;

    /** The heap is 4-ary, so that the children of a node share a cache line or two. */
    private static final int CHILDREN = 4;

    private static final long[] NO_CHUNK = {};

    private long[][] chunks = {};
    private int chunkCount;
    private int size;

    /** Whether the first message leaves before the second. */
    static boolean precedes(long dueMillis, long position, long otherDueMillis, long otherPosition) {
        return dueMillis < otherDueMillis || (dueMillis == otherDueMillis && position < otherPosition);
    }

    boolean isEmpty() {
        return size == 0;
    }

    /** The due time of the first message, which must exist. */
    long firstDueMillis() {
        return dueMillis(0);
    }

    /** The position of the first message, which must exist. */
    long firstPosition() {
        return position(0);
    }

    void add(long dueMillis, long position) {
        if (size == chunkCount * CHUNK_ENTRIES) {
            if (chunkCount == chunks.length) {
                chunks = Arrays.copyOf(chunks, 2 * chunkCount + 1);
            }
            chunks[chunkCount++] = new long[2 * CHUNK_ENTRIES];
        }
        int at = size++;
        while (at > 0) {
            int parent = (at - 1) / CHILDREN;
            if (!precedes(dueMillis, position, dueMillis(parent), position(parent))) {
                break;
            }
            set(at, dueMillis(parent), position(parent));
            at = parent;
        }
        set(at, dueMillis, position);
    }

    void removeFirst() {
        size--;
        long dueMillis = dueMillis(size);
        long position = position(size);
        int at = 0;
        while ((long) at * CHILDREN + 1 < size) {
            int child = firstChild(at);
            if (!precedes(dueMillis(child), position(child), dueMillis, position)) {
                break;
            }
            set(at, dueMillis(child), position(child));
            at = child;
        }
        set(at, dueMillis, position);
        if (size < (chunkCount - 2) * CHUNK_ENTRIES) {
            chunks[--chunkCount] = NO_CHUNK;
        }
    }

    /** Gives each message the due time that a function computes from its position and its present due time. */
    void replaceDueTimes(LongBinaryOperator next) {
        int count = size;
        size = 0;
        for (int at = 0; at < count; at++) { // An addition writes only at or before this index.
            add(next.applyAsLong(position(at), dueMillis(at)), position(at));
        }
    }

    void clear() {
        chunks = new long[0][];
        chunkCount = 0;
        size = 0;
    }

    /** The index of the child that is due first. */
    private int firstChild(int parent) {
        int first = parent * CHILDREN + 1;
        int end = Math.min(size, first + CHILDREN);
        for (int other = first + 1; other < end; other++) {
            if (precedes(dueMillis(other), position(other), dueMillis(first), position(first))) {
                first = other;
            }
        }
        return first;
    }

    private long dueMillis(int at) {
        return chunks[at >> CHUNK_BITS][offset(at)];
    }

    private long position(int at) {
        return chunks[at >> CHUNK_BITS][offset(at) + 1];
    }

    private void set(int at, long dueMillis, long position) {
        long[] chunk = chunks[at >> CHUNK_BITS];
        chunk[offset(at)] = dueMillis;
        chunk[offset(at) + 1] = position;
    }

    private static int offset(int at) {
        return 2 * (at & (CHUNK_ENTRIES - 1));
    }
}
