package io.jumpmq.ring.hash;

/**
 * Jump consistent hash: J. Lamping and E. Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm", 2014 (<a
 * href="https://arxiv.org/abs/1406.2294">arXiv:1406.2294</a>), figure 1.
 *
 * <p>The paper computes the next jump ⌊(b + 1) · 2³¹ / (r + 1)⌋ in floating point, which near 2³¹ buckets is off by one
 * for one key in ten million. Here it is exact at any size.
 */
final class JumpHash {
    private static final long MULTIPLIER = 2862933555777941757L;

    private JumpHash() {}

    /** Returns the bucket of a hash, in about ln(buckets) + 1 steps. */
    static int bucket(long hash, int buckets) {
        HashAlgorithm.requireBuckets(buckets);
        long state = hash;
        long bucket = -1;
        long next = 0;
        while (next < buckets) {
            bucket = next;
            state = state * MULTIPLIER + 1;
            next = jump(bucket + 1, (state >>> 33) + 1);
        }
        return (int) bucket;
    }

    /**
     * Computes ⌊from · 2³¹ / divisor⌋. A 64-bit integer division is slow on many processors, so it is used only if the
     * remainder shows that the floating-point result is wrong.
     */
    static long jump(long from, long divisor) {
        long dividend = from << 31;
        long estimate = (long) (from * (0x1p31 / divisor));
        long remainder = dividend - estimate * divisor;
        return remainder >= 0 && remainder < divisor ? estimate : dividend / divisor;
    }
}
