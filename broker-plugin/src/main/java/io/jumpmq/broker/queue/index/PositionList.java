package io.jumpmq.broker.queue.index;

import java.util.Arrays;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The ascending positions of one bucket's paged-out messages, at two to three bytes each: linked chunks hold the gaps
 * between them as varints. Adding at either end and removing the first cost O(1); anything else rewrites one chunk.
 */
public final class PositionList {
    /** The value of {@link #first} for an empty line. */
    public static final long NONE = Long.MAX_VALUE;

    private static final int CHUNK_BYTES = 256;
    private static final int MAX_GAP_BYTES = 9;
    private static final byte[] NO_GAPS = {};

    private @Nullable Chunk head;
    private @Nullable Chunk tail;
    private int size;

    private static final class Chunk {
        private long first;
        private long last;
        private byte[] gaps = NO_GAPS;
        private int start;
        private int end;
        private @Nullable Chunk next;

        Chunk(long position, @Nullable Chunk next) {
            this.first = position;
            this.last = position;
            this.next = next;
        }

        /** Appends a position. Returns false if the chunk is full. */
        boolean append(long position) {
            if (end + MAX_GAP_BYTES > gaps.length) {
                if (gaps.length == CHUNK_BYTES) {
                    return false;
                }
                gaps = Arrays.copyOf(gaps, Math.max(16, 2 * gaps.length));
            }
            long gap = position - last;
            for (; gap >= 0x80; gap >>>= 7) {
                gaps[end++] = (byte) (gap | 0x80);
            }
            gaps[end++] = (byte) gap;
            last = position;
            return true;
        }

        /** Drops the first of several positions. */
        void advance() {
            for (int shift = 0; ; shift += 7) {
                byte part = gaps[start++];
                first += (long) (part & 0x7f) << shift;
                if (part >= 0) {
                    return;
                }
            }
        }

        /**
         * Copies positions to {@code out} from index {@code from}, stopping at index {@code to}. Returns the next free
         * index.
         */
        int copy(long[] out, int from, int to) {
            long firstBefore = first;
            int startBefore = start;
            int at = from;
            out[at++] = first;
            while (at < to && start < end) {
                advance();
                out[at++] = first;
            }
            first = firstBefore;
            start = startBefore;
            return at;
        }
    }

    public int size() {
        return size;
    }

    public long first() {
        return head == null ? NONE : head.first;
    }

    /** The highest position; the list must not be empty. */
    public long last() {
        return Objects.requireNonNull(tail).last;
    }

    /** The lowest position above this one, or {@link #NONE}. */
    public long after(long position) {
        Chunk chunk = chunkOf(position);
        if (chunk == null) {
            return first();
        }
        long next = chunk.next == null ? NONE : chunk.next.first;
        return Arrays.stream(decode(chunk, 0))
                .filter(one -> one > position)
                .findFirst()
                .orElse(next);
    }

    /**
     * Copies the first positions to {@code out} from index {@code from}, stopping at index {@code to}. Returns the next
     * free index.
     */
    public int copy(long[] out, int from, int to) {
        int at = from;
        for (Chunk chunk = head; chunk != null && at < to; chunk = chunk.next) {
            at = chunk.copy(out, at, to);
        }
        return at;
    }

    /** Adds a position that the line does not have. */
    public void add(long position) {
        size++;
        Chunk chunk = chunkOf(position);
        if (chunk == null) {
            head = new Chunk(position, head);
            tail = tail == null ? head : tail;
        } else if (position > chunk.last) {
            append(chunk, position);
        } else {
            long[] positions = decode(chunk, 1);
            positions[positions.length - 1] = position;
            Arrays.sort(positions);
            rewrite(chunk, positions);
        }
    }

    /** Removes a position, and returns whether it was present. */
    public boolean remove(long position) {
        Chunk chunk = chunkOf(position);
        if (chunk == null || position > chunk.last) {
            return false;
        } else if (chunk.first == chunk.last) {
            unlink(chunk);
        } else if (position == chunk.first) {
            chunk.advance();
        } else {
            long[] positions = decode(chunk, 0);
            if (Arrays.binarySearch(positions, position) < 0) {
                return false;
            }
            rewrite(
                    chunk,
                    Arrays.stream(positions).filter(kept -> kept != position).toArray());
        }
        size--;
        return true;
    }

    public void clear() {
        head = null;
        tail = null;
        size = 0;
    }

    /** Takes all positions of another list, which must be above its own. Costs O(1). */
    public void takeFrom(PositionList other) {
        if (other.head == null) {
            return;
        } else if (tail == null) {
            head = other.head;
        } else {
            assert tail.last < other.head.first : "the positions ascend";
            tail.next = other.head;
        }
        tail = other.tail;
        size += other.size;
        other.clear();
    }

    /** All its positions, in ascending order. */
    public LongStream stream() {
        long[] all = new long[size];
        return Arrays.stream(all, 0, copy(all, 0, size));
    }

    /** The last chunk that starts at or before a position. */
    private @Nullable Chunk chunkOf(long position) {
        if (tail != null && tail.first <= position) {
            return tail;
        }
        Chunk found = null;
        for (Chunk chunk = head; chunk != null && chunk.first <= position; chunk = chunk.next) {
            found = chunk;
        }
        return found;
    }

    /** Appends a position, and returns the chunk that holds it: the given one, or a new one behind it. */
    private Chunk append(Chunk chunk, long position) {
        if (chunk.append(position)) {
            return chunk;
        }
        Chunk added = new Chunk(position, chunk.next);
        chunk.next = added;
        tail = tail == chunk ? added : tail;
        return added;
    }

    private static long[] decode(Chunk chunk, int spare) {
        long[] positions = new long[chunk.end - chunk.start + 1];
        return Arrays.copyOf(positions, chunk.copy(positions, 0, positions.length) + spare);
    }

    private void rewrite(Chunk chunk, long[] positions) {
        chunk.first = positions[0];
        chunk.last = positions[0];
        chunk.start = 0;
        chunk.end = 0;
        Chunk current = chunk;
        for (int i = 1; i < positions.length; i++) {
            current = append(current, positions[i]);
        }
    }

    private void unlink(Chunk chunk) {
        Chunk before = chunk == head ? null : Objects.requireNonNull(chunkOf(chunk.first - 1));
        if (before == null) {
            head = chunk.next;
        } else {
            before.next = chunk.next;
        }
        tail = tail == chunk ? before : tail;
    }
}
