package io.jumpmq.gossip;

/**
 * Checksums of a set of versioned entries, by which two gossip members find the entries in which they differ. The
 * entries are divided into groups, called buckets here, by the hash of their keys, and each group has one checksum. The
 * checksums do not depend on the order of changes.
 */
final class Checksums {
    static final int BUCKETS = 16;

    private final int[] buckets = new int[BUCKETS];
    private int total;

    /** SplitMix64's finaliser, applied to each argument in turn. */
    static int hash(long first, long second) {
        return (int) mix(mix(first) + second);
    }

    private static long mix(long value) {
        long mixed = value + 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return mixed ^ (mixed >>> 31);
    }

    private static int bucket(long key) {
        return (int) mix(key) & (BUCKETS - 1);
    }

    /** Whether a key lies in one of the buckets that {@link #differing} has returned. */
    static boolean isIn(int bucketMask, long key) {
        return (bucketMask >>> bucket(key) & 1) != 0;
    }

    /** Adds an entry, or removes it if it was added before. */
    void toggle(long key, long version) {
        int hash = hash(key, version);
        buckets[bucket(key)] ^= hash;
        total ^= hash;
    }

    int total() {
        return total;
    }

    FrameWriter write(FrameWriter out) {
        for (int bucket : buckets) {
            out.int32(bucket);
        }
        return out;
    }

    /** Reads a peer's checksums, and returns a bit for each bucket that differs. */
    int differing(FrameReader in) {
        int mask = 0;
        for (int i = 0; i < BUCKETS; i++) {
            mask |= in.int32() == buckets[i] ? 0 : 1 << i;
        }
        return mask;
    }
}
