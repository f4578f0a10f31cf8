package io.jumpmq.broker.queue.elastic.keys;

import java.util.Arrays;

/** One number for each bucket, at first 0. It allocates a page of numbers when one of them is first set. */
public final class BucketInts {
    public static final int PAGE_BITS = 6;
    public static final int PAGE_SIZE = 1 << PAGE_BITS;

    /** Stands for every page that has not been allocated, so that a read needs no test. */
    private static final int[] ZEROS = new int[PAGE_SIZE];

    private final int[][] pages;
    private final int size;

    public BucketInts(int buckets) {
        this.pages = new int[pageCount(buckets)][];
        this.size = buckets;
        clear();
    }

    public static int pageCount(int buckets) {
        return (buckets + PAGE_SIZE - 1) >> PAGE_BITS;
    }

    public int get(int bucket) {
        return pages[bucket >> PAGE_BITS][bucket & (PAGE_SIZE - 1)];
    }

    public void set(int bucket, int value) {

        int[] page = pages[bucket >> PAGE_BITS];
        if (page == ZEROS) {
            page = new int[PAGE_SIZE];
            pages[bucket >> PAGE_BITS] = page;
        }
        page[bucket & (PAGE_SIZE - 1)] = value;
    }

    /** Sets all numbers to 0, and frees their pages. */
    public void clear() {
        Arrays.fill(pages, ZEROS);
    }

    public int[] toArray() {
        int[] all = new int[size];
        Arrays.setAll(all, this::get);
        return all;
    }
}
