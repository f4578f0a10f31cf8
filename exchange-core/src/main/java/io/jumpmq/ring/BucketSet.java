package io.jumpmq.ring;

import java.util.Arrays;

/** The buckets of one destination, ascending. At most {@link Ring#MAX_WEIGHT}, so that an insertion stays cheap. */
final class BucketSet {
    private int[] buckets = new int[1];
    private int size;

    int size() {
        return size;
    }

    /** The bucket that has this many lower ones. */
    int get(int rank) {
        return buckets[rank];
    }

    void add(int bucket) {
        int at = size == 0 || buckets[size - 1] < bucket ? size : -1 - Arrays.binarySearch(buckets, 0, size, bucket);
        assert at >= 0 : "bucket " + bucket + " is added twice";
        if (size == buckets.length) {
            buckets = Arrays.copyOf(buckets, size * 2);
        }
        System.arraycopy(buckets, at, buckets, at + 1, size - at);
        buckets[at] = bucket;
        size++;
        assert (at == 0 || buckets[at - 1] < bucket) && (at == size - 1 || bucket < buckets[at + 1])
                : "bucket " + bucket + " is out of order at index " + at + " of " + size;
    }

    /** Appends consecutive buckets. */
    void append(int first, int count) {
        assert size == 0 || buckets[size - 1] < first : "bucket " + first + " is appended after " + buckets[size - 1];
        if (size + count > buckets.length) {
            buckets = Arrays.copyOf(buckets, Math.max(size + count, size * 2));
        }
        for (int i = 0; i < count; i++) {
            buckets[size++] = first + i;
        }
    }

    int removeHighest() {
        return buckets[--size];
    }
}
