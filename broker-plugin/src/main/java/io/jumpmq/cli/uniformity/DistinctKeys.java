package io.jumpmq.cli.uniformity;

import com.dynatrace.hash4j.hashing.Hashing;
import io.jumpmq.cli.common.UsageException;
import java.util.Arrays;

/**
 * The set of keys seen so far, stored as 64-bit XXH3 hashes. Among 25 million keys, the probability of any collision is
 * about two in 100,000. The set takes up to 256 MiB, and half as much again while it grows to that size.
 */
final class DistinctKeys {
    static final int MAX = 25_000_000;

    /** The hash's own seed, so that collisions here are independent of the routing hash. */
    private static final long SEED = 0x6a756d706d71L;

    private static final com.dynatrace.hash4j.hashing.Hasher64 HASHER = Hashing.xxh3_64(SEED);

    /** An open-addressing table whose length is a power of two. 0 marks a free slot, and a hash of 0 is stored as 1. */
    private long[] places = new long[1 << 12];

    private int size;

    int size() {
        return size;
    }

    /**
     * Adds a key, and returns whether it is new.
     *
     * @throws UsageException if there are more than {@value #MAX} keys
     */
    boolean add(byte[] bytes, int offset, int length) {
        long hash = HASHER.hashBytesToLong(bytes, offset, length);
        if (!put(places, hash == 0 ? 1 : hash)) {
            return false;
        }
        if (++size > MAX) {
            throw new UsageException("more than " + MAX + " distinct keys; test a sample instead");
        }
        if (size > places.length / 4 * 3) {
            long[] larger = new long[places.length * 2];
            Arrays.stream(places).filter(place -> place != 0).forEach(place -> put(larger, place));
            places = larger;
        }
        return true;
    }

    private static boolean put(long[] places, long hash) {
        int mask = places.length - 1;
        int at = (int) (hash ^ (hash >>> 32)) & mask;
        while (places[at] != 0) {
            if (places[at] == hash) {
                return false;
            }
            at = (at + 1) & mask;
        }
        places[at] = hash;
        return true;
    }
}
