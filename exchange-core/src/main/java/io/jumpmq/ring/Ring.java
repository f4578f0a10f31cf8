package io.jumpmq.ring;

import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The ring of one consistent-hash exchange. A binding <em>is</em> the set of buckets that a destination owns, and its
 * weight is their number; there is no separate list of bindings.
 *
 * <p>Freed buckets leave no holes. Starting with the highest, each freed slot takes the array's last bucket, and the
 * array shrinks by one. The array therefore depends on its history: it is copied and stored as it is, never rebuilt
 * from weights. The same commands in the same order give the same array everywhere.
 *
 * <p>One thread at a time may change a ring. Any thread may call {@link #state()}, which is one volatile read, and
 * route on the result.
 *
 * @param <D> a destination: immutable, with {@code equals} and {@code hashCode}
 */
public final class Ring<D> {
    /** The largest weight of one destination; RabbitMQ's limit too. */
    public static final int MAX_WEIGHT = 10_000;

    /** The largest number of buckets in one ring. */
    public static final int MAX_BUCKETS = 1 << 24;

    /** The largest epoch. No real ring reaches it, and a higher one would soon overflow. */
    public static final long MAX_EPOCH = 1L << 62;

    /** The largest {@linkplain RingState#seed seed}. */
    public static final long MAX_SEED = 0xffff_ffffL;

    /**
     * Up to this many buckets, an assertion compares the whole index with the array after each change. For a larger
     * ring, assertions check only the buckets that a change touches, so that the change stays cheap.
     */
    private static final int MAX_FULLY_CHECKED_BUCKETS = 256;

    /** Each destination's buckets. This index is derived from the array, so that freeing a bucket needs no search. */
    private final Map<D, BucketSet> owned = new HashMap<>();

    private volatile RingState<D> state;

    /** Creates an empty ring. */
    public Ring(HashAlgorithm algorithm) {
        this(RingState.empty(algorithm));
    }

    /** Creates a ring that continues from {@code state}, such as a restored one. */
    public Ring(RingState<D> state) {
        this.state = state;
        int[] next = {0};
        state.forEachRun((destination, length) -> {
            owned.computeIfAbsent(destination, unused -> new BucketSet()).append(next[0], length);
            next[0] += length;
        });
    }

    public RingState<D> state() {
        return state;
    }

    /** How many buckets the destination owns; 0 if it is not bound. Only the writing thread may call this. */
    public int weight(D destination) {
        BucketSet buckets = owned.get(destination);
        return buckets == null ? 0 : buckets.size();
    }

    /** Applies one command. */
    public RingChange<D> apply(RingCommand<D> command) {
        if (command instanceof RingCommand.Bind<D> bind) {
            return bind(bind.destination(), bind.weight());
        } else if (command instanceof RingCommand.Unbind<D> unbind) {
            return unbind(unbind.destination(), unbind.weight());
        } else {
            return remove(command.destination());
        }
    }

    /**
     * Changes several weights atomically, so that readers never see an intermediate state. The result, including its
     * epoch, is the one that {@link RingPlan#of} predicts. The cost is proportional to the buckets that change.
     *
     * @param wanted each destination's weight, or 0 to remove it; the map's order breaks ties in the order of the
     *     changes
     * @throws IllegalArgumentException as {@link RingPlan#of} does, in which case the ring is unchanged
     */
    public RingChange<D> setWeights(Map<D, Integer> wanted) {
        List<RingCommand<D>> commands = RingPlan.commands(this, wanted);
        RingState<D> before = state;
        Buckets.Edit<D> edit = before.buckets().edit();
        for (RingCommand<D> command : commands) {
            D destination = command.destination();
            int weight = command instanceof RingCommand.Bind<D> bind ? bind.weight() : 0;
            int more = weight - weight(destination);
            if (more > 0) {
                grow(destination, more, edit);
            } else {
                free(destination, -more, edit);
            }
        }
        return commands.isEmpty() ? new RingChange<>(before, before) : publish(edit, commands.size());
    }

    /**
     * Gives the destination {@code weight} buckets; the last binding wins. A new or growing destination gets buckets at
     * the array's end, and a shrinking one loses its highest buckets.
     *
     * @throws IllegalArgumentException if the weight is not in 1…{@value #MAX_WEIGHT}, or the ring would grow beyond
     *     {@value #MAX_BUCKETS} buckets; the ring is then unchanged
     */
    public RingChange<D> bind(D destination, int weight) {
        requireBindable(destination, weight);
        RingState<D> before = state;
        int more = weight - weight(destination);
        if (more == 0) {
            return new RingChange<>(before, before);
        }
        return more > 0 ? grow(destination, more) : free(destination, -more);
    }

    /**
     * Checks the arguments of {@link #bind} without changing the ring. Only the writing thread may call this.
     *
     * @throws IllegalArgumentException as {@link #bind} does
     */
    public void requireBindable(D destination, int weight) {
        requireWeight(weight);
        int more = weight - weight(destination);
        if (more > 0) {
            requireBuckets(destination, weight, (long) state.bucketCount() + more);
        }
    }

    static void requireBuckets(Object destination, int weight, long buckets) {
        if (buckets > MAX_BUCKETS) {
            throw new IllegalArgumentException("weight " + weight + " for " + destination + " would give the ring "
                    + buckets + " buckets; the limit is " + MAX_BUCKETS);
        }
    }

    /**
     * Frees all buckets of the destination if {@code weight} is its current weight. Any other weight refers to a
     * binding that has been replaced, and changes nothing.
     */
    public RingChange<D> unbind(D destination, int weight) {
        return weight(destination) == weight ? remove(destination) : new RingChange<>(state, state);
    }

    /** Frees all buckets of the destination, for example because it was deleted. Does nothing if it has none. */
    public RingChange<D> remove(D destination) {
        int weight = weight(destination);
        return weight == 0 ? new RingChange<>(state, state) : free(destination, weight);
    }

    private RingChange<D> grow(D destination, int count) {
        Buckets.Edit<D> edit = state.buckets().edit();
        grow(destination, count, edit);
        return publish(edit, 1);
    }

    private void grow(D destination, int count, Buckets.Edit<D> edit) {
        owned.computeIfAbsent(destination, unused -> new BucketSet()).append(edit.size(), count);
        edit.append(destination, count);
        assert edit.get(edit.size() - 1).equals(destination)
                        && ownedBy(destination).get(weight(destination) - 1) == edit.size() - 1
                : "the index or the array does not give the last of " + edit.size() + " buckets to " + destination;
    }

    private RingChange<D> free(D destination, int count) {
        Buckets.Edit<D> edit = state.buckets().edit();
        free(destination, count, edit);
        return publish(edit, 1);
    }

    private void free(D destination, int count, Buckets.Edit<D> edit) {
        BucketSet buckets = ownedBy(destination);
        for (int i = 0; i < count; i++) {
            int slot = buckets.removeHighest();
            assert edit.get(slot).equals(destination)
                    : "the index gives bucket " + slot + " to " + destination + ", and the array to " + edit.get(slot);
            int last = edit.size() - 1;
            if (slot != last) {
                D mover = edit.get(last);
                edit.set(slot, mover);
                BucketSet moversBuckets = ownedBy(mover);
                int highest = moversBuckets.removeHighest();
                assert highest == last
                        : "the highest bucket of " + mover + " is " + last + ", but " + highest + " in the index";
                moversBuckets.add(slot);
            }
            edit.removeLast();
        }
        if (buckets.size() == 0) {
            owned.remove(destination);
        }
    }

    private BucketSet ownedBy(D destination) {
        @Nullable BucketSet buckets = owned.get(destination);
        if (buckets == null) {
            throw new IllegalStateException("the buckets of " + destination + " are missing from the ring's index");
        }
        return buckets;
    }

    private RingChange<D> publish(Buckets.Edit<D> edit, int changes) {
        RingState<D> before = state;
        RingState<D> after = new RingState<>(before.algorithm(), before.seed(), before.epoch() + changes, edit.done());
        assert after.bucketCount() > MAX_FULLY_CHECKED_BUCKETS || isIndexOf(after)
                : "the index differs from the array of the " + after + ", whose weights are " + after.weights();
        state = after;
        return new RingChange<>(before, after);
    }

    /** Whether the index lists each bucket of the array exactly once, under its owner. */
    private boolean isIndexOf(RingState<D> array) {
        int listed = 0;
        for (Map.Entry<D, BucketSet> entry : owned.entrySet()) {
            BucketSet buckets = entry.getValue();
            int previous = -1;
            for (int rank = 0; rank < buckets.size(); rank++) {
                int bucket = buckets.get(rank);
                if (bucket <= previous
                        || bucket >= array.bucketCount()
                        || !array.destinationAt(bucket).equals(entry.getKey())) {
                    return false;
                }
                previous = bucket;
            }
            listed += buckets.size();
        }
        return listed == array.bucketCount();
    }

    static void requireWeight(int weight) {
        if (weight < 1 || weight > MAX_WEIGHT) {
            throw new IllegalArgumentException("a weight must be from 1 to " + MAX_WEIGHT + ", not " + weight);
        }
    }
}
