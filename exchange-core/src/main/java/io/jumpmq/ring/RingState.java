package io.jumpmq.ring;

import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A ring at one moment: the owner of each bucket, and the number of changes so far. It is immutable, so any thread may
 * route on it while the writer builds the next state.
 *
 * @param <D> a destination, compared with {@code equals}
 */
public final class RingState<D> {
    private final HashAlgorithm algorithm;
    private final long seed;
    private final long epoch;
    private final Buckets<D> buckets;

    RingState(HashAlgorithm algorithm, long seed, long epoch, Buckets<D> buckets) {
        this.algorithm = algorithm;
        this.seed = seed;
        this.epoch = epoch;
        this.buckets = buckets;
    }

    /** A ring without buckets, at epoch 0. */
    public static <D> RingState<D> empty(HashAlgorithm algorithm) {
        return new RingState<>(algorithm, 0, 0, Buckets.none());
    }

    /** Consecutive buckets of one destination. */
    public record Run<D>(D destination, int length) {}

    /**
     * Builds a state from its runs, starting at bucket 0.
     *
     * @throws IllegalArgumentException if the epoch is out of range, a run is empty, a destination gets more than
     *     {@value Ring#MAX_WEIGHT} buckets, or the ring more than {@value Ring#MAX_BUCKETS}; the message names the run
     */
    public static <D> RingState<D> of(HashAlgorithm algorithm, long epoch, Iterable<Run<D>> runs) {
        if (epoch < 0) {
            throw new IllegalArgumentException("an epoch cannot be negative: " + epoch);
        }
        if (epoch > Ring.MAX_EPOCH) {
            throw new IllegalArgumentException("an epoch must be at most " + Ring.MAX_EPOCH + ", not " + epoch);
        }
        Buckets.Edit<D> edit = Buckets.<D>none().edit();
        Map<D, Integer> weights = new HashMap<>();
        for (Run<D> run : runs) {
            int weight = weights.getOrDefault(run.destination, 0);
            if (run.length < 1 || run.length > Ring.MAX_WEIGHT - weight) {
                throw new IllegalArgumentException(
                        "bucket " + edit.size() + ": invalid run of " + run.length + " buckets for " + run.destination
                                + "; its total weight must be from 1 to " + Ring.MAX_WEIGHT);
            }
            if (run.length > Ring.MAX_BUCKETS - edit.size()) {
                throw new IllegalArgumentException(
                        "bucket " + edit.size() + ": a ring has at most " + Ring.MAX_BUCKETS + " buckets");
            }
            edit.append(run.destination, run.length);
            weights.put(run.destination, weight + run.length);
        }
        return new RingState<>(algorithm, 0, epoch, edit.done());
    }

    /** The hash algorithm that maps keys to this ring's buckets. */
    public HashAlgorithm algorithm() {
        return algorithm;
    }

    /** Rings with different seeds place keys independently of each other. It is 0 unless {@link #withSeed} has set it. */
    public long seed() {
        return seed;
    }

    /**
     * A copy with another seed.
     *
     * @throws IllegalArgumentException if the seed is not from 0 to {@value Ring#MAX_SEED}
     */
    public RingState<D> withSeed(long newSeed) {
        if (newSeed < 0 || newSeed > Ring.MAX_SEED) {
            throw new IllegalArgumentException("a seed must be from 0 to " + Ring.MAX_SEED + ", not " + newSeed);
        }
        return new RingState<>(algorithm, newSeed, epoch, buckets);
    }

    /** How often the array has changed since the ring was created. */
    public long epoch() {
        return epoch;
    }

    public int bucketCount() {
        return buckets.size();
    }

    /**
     * The owner of a bucket.
     *
     * @throws IndexOutOfBoundsException when there is no such bucket
     */
    public D destinationAt(int bucket) {
        if (bucket < 0 || bucket >= buckets.size()) {
            throw new IndexOutOfBoundsException(
                    "bucket " + bucket + " is out of range: the ring has " + buckets.size() + " buckets");
        }
        return buckets.get(bucket);
    }

    /** The destination of the key with this hash (by {@link #algorithm()}), or null when the ring is empty. */
    public @Nullable D destinationOf(long hash) {
        int count = buckets.size();
        return count == 0 ? null : buckets.get(algorithm.bucket(hash, seed, count));
    }

    /** The destination of a key, or null when the ring is empty. */
    public @Nullable D destinationOf(byte[] key, int offset, int length) {
        return destinationOf(algorithm.hash(key, offset, length));
    }

    /** Each destination's number of buckets, in the order of their lowest buckets. Takes O(buckets). */
    public Map<D, Integer> weights() {
        Map<D, Integer> weights = new LinkedHashMap<>();
        forEachRun((destination, length) -> weights.merge(destination, length, Integer::sum));
        return weights;
    }

    /** Passes each run of consecutive buckets with one destination to the consumer, starting at bucket 0. */
    public void forEachRun(ObjIntConsumer<D> run) {
        int count = buckets.size();
        int start = 0;
        while (start < count) {
            D destination = buckets.get(start);
            int end = start + 1;
            while (end < count && buckets.get(end).equals(destination)) {
                end++;
            }
            run.accept(destination, end - start);
            start = end;
        }
    }

    Buckets<D> buckets() {
        return buckets;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || (other instanceof RingState<?> that
                        && algorithm == that.algorithm
                        && seed == that.seed
                        && epoch == that.epoch
                        && sameBuckets(that.buckets));
    }

    private boolean sameBuckets(Buckets<?> other) {
        if (buckets.size() != other.size()) {
            return false;
        }
        for (int i = 0; i < buckets.size(); i++) {
            if (!buckets.get(i).equals(other.get(i))) {
                return false;
            }
        }
        return true;
    }

    @Override
    public int hashCode() {
        return Objects.hash(algorithm, seed, epoch, buckets.size());
    }

    @Override
    public String toString() {
        return "ring of " + bucketCount() + " buckets, " + algorithm + (seed == 0 ? "" : ", seed " + seed) + ", epoch "
                + epoch;
    }
}
