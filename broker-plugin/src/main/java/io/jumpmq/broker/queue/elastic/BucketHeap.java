package io.jumpmq.broker.queue.elastic;

import java.util.Arrays;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * A min-heap of buckets. The sort key, called position here, is the position of a bucket's oldest message, or the
 * bucket's {@linkplain BucketRanks rank}. Adding, moving and removing any bucket cost O(log n).
 */
public final class BucketHeap {
    /** Stands for no bucket. */
    public static final int NONE = -1;

    private final BucketInts slots;
    private int[] buckets = {};
    private long[] positions = {};
    private int size;

    /**
     * @param slots stores each bucket's index in the heap. Heaps that never hold the same bucket at once may share it
     */
    public BucketHeap(BucketInts slots) {
        this.slots = slots;
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** The bucket with the lowest position; the heap must not be empty. */
    public int first() {
        return buckets[0];
    }

    /** The lowest position; {@link PositionLine#NONE} if the heap is empty. */
    public long firstPosition() {
        return size == 0 ? PositionLine.NONE : positions[0];
    }

    /** The highest position; -1 if the heap is empty. Costs O(n). */
    long lastPosition() {
        long last = -1;
        for (int leaf = size / 2; leaf < size; leaf++) {
            last = Math.max(last, positions[leaf]);
        }
        return last;
    }

    /** The buckets in no particular order. The heap must not change while the stream is in use. */
    IntStream stream() {
        return Arrays.stream(buckets, 0, size);
    }

    /**
     * The bucket with the lowest position among those that pass a test, or {@link #NONE}. Costs O(1) for each that
     * fails.
     */
    public int first(IntPredicate test) {
        int slot = search(0, test);
        return slot == NONE ? NONE : buckets[slot];
    }

    private int search(int slot, IntPredicate test) {
        if (slot >= size) {
            return NONE;
        } else if (test.test(buckets[slot])) {
            return slot;
        }
        int left = search(2 * slot + 1, test);
        int right = search(2 * slot + 2, test);
        return left == NONE || (right != NONE && positions[right] < positions[left]) ? right : left;
    }

    /**
     * Shows the buckets to a visitor by ascending position, until it returns false. The visitor must not change the
     * heap.
     */
    public void visit(IntPredicate visitor) {
        int all = size;
        while (size > 0 && visitor.test(buckets[0])) {
            int bucket = buckets[0];
            long position = positions[0];
            remove(bucket);
            buckets[size] = bucket;
            positions[size] = position;
        }
        while (size < all) {
            int slot = size++;
            sift(slot, buckets[slot], positions[slot]);
        }
    }

    /** Adds a bucket, or gives it another position. */
    public void put(int bucket, long position) {
        int slot = slotOf(bucket);
        if (slot == NONE) {
            if (size == buckets.length) {
                buckets = Arrays.copyOf(buckets, Math.max(8, 2 * size));
                positions = Arrays.copyOf(positions, buckets.length);
            }
            sift(size++, bucket, position);
        } else if (positions[slot] != position) {
            sift(slot, bucket, position);
        }
    }

    /** Does nothing if the bucket is not here. */
    public void remove(int bucket) {
        int slot = slotOf(bucket);
        if (slot != NONE && slot < --size) {
            sift(slot, buckets[size], positions[size]);
        }
    }

    /** The bucket's index in the heap; {@link #NONE} if it is not in this heap. */
    private int slotOf(int bucket) {
        int slot = slots.get(bucket);
        return slot < size && buckets[slot] == bucket ? slot : NONE;
    }

    /** Writes a bucket to a free slot, and moves it up or down to its place. */
    private void sift(int free, int bucket, long position) {
        int slot = free;
        while (slot > 0 && positions[(slot - 1) / 2] > position) {
            slot = move((slot - 1) / 2, slot);
        }
        for (int child = 2 * slot + 1; child < size; child = 2 * slot + 1) {
            int lower = child + 1 < size && positions[child + 1] < positions[child] ? child + 1 : child;
            if (positions[lower] >= position) {
                break;
            }
            slot = move(lower, slot);
        }
        buckets[slot] = bucket;
        positions[slot] = position;
        slots.set(bucket, slot);
    }

    private int move(int from, int to) {
        buckets[to] = buckets[from];
        positions[to] = positions[from];
        slots.set(buckets[to], to);
        return from;
    }
}
