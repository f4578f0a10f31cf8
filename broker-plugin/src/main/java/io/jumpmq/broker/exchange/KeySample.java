package io.jumpmq.broker.exchange;

import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * A bounded, uniform sample of the hashes of the distinct keys that a ring has seen. Each key's hash is hashed once
 * more, and the result is called its <i>mark</i>. The sample keeps the hashes whose marks are below a bound, which
 * falls as more keys arrive (bottom-k sampling: Cohen and Kaplan, 2007). A key's frequency has no effect. Thread-safe.
 */
public final class KeySample {
    /** The most keys that are kept. */
    static final int MAX_KEYS = 1 << 14;

    /** The table has at least this many slots, and four for each key. */
    private static final int MIN_PLACES = 256;

    private static final int PLACES_PER_KEY = 4;

    /**
     * An open-addressing table of hashes, indexed by their marks; 0 is a free slot. It is read without a lock, and a
     * miss is checked again under the lock.
     */
    private volatile long[] table = new long[MIN_PLACES];

    /** Marks are from 0 to {@link Long#MAX_VALUE}; those above the bound are not kept. */
    private volatile long bound = Long.MAX_VALUE;

    private int size;

    /**
     * A sample at one moment.
     *
     * @param hashes of all keys seen whose marks are at most {@code bound}
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Snapshot(long bound, long[] hashes) {
        /** The sample of no keys. */
        public static final Snapshot EMPTY = new Snapshot(Long.MAX_VALUE, new long[0]);

        /**
         * Merges two samples. The result uses the lower of their bounds, because above it one of them has discarded its
         * keys.
         */
        public Snapshot union(Snapshot other) {
            long lower = Math.min(bound, other.bound);
            return thinned(
                    lower,
                    LongStream.concat(Arrays.stream(hashes), Arrays.stream(other.hashes))
                            .distinct()
                            .toArray());
        }

        /** Lowers the bound until at most {@link #MAX_KEYS} remain. */
        private static Snapshot thinned(long bound, long[] hashes) {
            long[] kept =
                    Arrays.stream(hashes).filter(hash -> mark(hash) <= bound).toArray();
            return kept.length <= MAX_KEYS ? new Snapshot(bound, kept) : thinned(bound / 2, kept);
        }

        /** As {@link KeySample#distinct}. */
        public long distinct() {
            return estimate(hashes.length, bound);
        }
    }

    /** Adds a key's hash to the sample. */
    void see(long hash) {
        long mark = mark(hash);
        if (mark <= bound && !holds(table, hash, mark)) {
            add(hash, mark);
        }
    }

    /**
     * Computes a hash's mark with Stafford's variant 13 of the MurmurHash3 finalizer, without the lowest bit of the
     * result. The finalizer is a bijection, so at most two hashes have the same mark.
     */
    private static long mark(long hash) {
        long mixed = (hash ^ hash >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return (mixed ^ mixed >>> 31) >>> 1;
    }

    private static boolean holds(long[] places, long hash, long mark) {
        int mask = places.length - 1;
        for (int at = (int) mark & mask; places[at] != 0; at = at + 1 & mask) {
            if (places[at] == hash) {
                return true;
            }
        }
        return false;
    }

    private synchronized void add(long hash, long mark) {
        if (hash == 0 || mark > bound || holds(table, hash, mark)) {
            return; // The one key in 2⁶⁴ whose hash looks like a free slot is left out.
        }
        if ((size + 1) * PLACES_PER_KEY > table.length) {
            if (size == MAX_KEYS) {
                bound /= 2;
            }
            keep(Math.min(table.length * 2, MAX_KEYS * PLACES_PER_KEY));
            if (mark > bound) {
                return;
            }
        }
        put(table, hash, mark);
        size++;
    }

    /** Rebuilds the table with this many slots, and keeps the keys whose marks are not above the bound. */
    private void keep(int places) {
        long[] kept = new long[places];
        int count = 0;
        for (long hash : table) {
            if (hash != 0 && mark(hash) <= bound) {
                put(kept, hash, mark(hash));
                count++;
            }
        }
        table = kept;
        size = count;
    }

    private static void put(long[] places, long hash, long mark) {
        int mask = places.length - 1;
        int at = (int) mark & mask;
        while (places[at] != 0) {
            at = at + 1 & mask;
        }
        places[at] = hash;
    }

    /** The hashes of the sampled keys. */
    public synchronized long[] hashes() {
        return Arrays.stream(table).filter(hash -> hash != 0).toArray();
    }

    /** A copy that can be combined with the samples of other nodes. */
    public synchronized Snapshot snapshot() {
        return new Snapshot(bound, hashes());
    }

    /** Estimates the number of distinct keys. It is exact until the sample is full. */
    public synchronized long distinct() {
        return estimate(size, bound);
    }

    private static long estimate(int size, long bound) {
        return bound == Long.MAX_VALUE ? size : Math.round(size * (Long.MAX_VALUE / (double) bound));
    }
}
