package io.jumpmq.ring;

import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * Spreads a ring's queues over workers by weight. The result depends only on the queues and the workers, and not on their order
 * or on earlier results. So the leaders of all queues find the same result without asking each other.
 *
 * <p>A hash ranks all pairs of a queue and a worker. In that order, a worker takes a queue if it is still below the
 * <i>minimum share</i>, or if enough weight remains for the others to reach it. A worker that joins or leaves changes no other
 * pair's rank, so most queues stay where they are. With unequal weights, the last queues may not fit exactly, and a few then move
 * from the largest share to the smallest.
 *
 * <p>Two workers' shares differ by at most the largest weight. The time grows with the number of pairs.
 */
public final class Spread {
    private record Pair(long rank, int queue, int worker) {}

    private final long[] queues;
    private final int[] weights;
    private final long[] workers;
    private final int[] owners;
    private final long[] shares;
    private final int largestWeight;
    private final long minimumShare;

    /** The weight of the unassigned queues, less what the workers lack of the minimum share. */
    private long spareWeight;

    private Spread(long[] queues, int[] weights, long[] workers) {
        this.queues = queues;
        this.weights = weights;
        this.workers = workers;
        this.owners = new int[queues.length];
        this.shares = new long[workers.length];
        this.largestWeight = Arrays.stream(weights).max().orElse(1);
        int smallestWeight = Arrays.stream(weights).min().orElse(1);
        long total = Arrays.stream(weights).asLongStream().sum();
        long belowMean = Math.max(0, total / workers.length - (largestWeight - smallestWeight) / 2);
        this.minimumShare = belowMean - belowMean % smallestWeight;
        this.spareWeight = total - minimumShare * workers.length;
    }

    /**
     * Returns the worker of each queue, at that queue's index.
     *
     * @param queues a distinct, well-mixed number for each queue, such as the hash of its name
     * @param weights a positive weight for each queue
     * @param workers a distinct number for each worker; at least one
     */
    public static long[] assign(long[] queues, int[] weights, long[] workers) {
        requireWorkers(workers);
        if (weights.length != queues.length || Arrays.stream(weights).anyMatch(weight -> weight < 1)) {
            throw new IllegalArgumentException("each queue needs a positive weight");
        }
        Spread spread =
                new Spread(queues, weights, Arrays.stream(workers).sorted().toArray());
        spread.assignByRank();
        spread.level();
        return Arrays.stream(spread.owners)
                .mapToLong(owner -> spread.workers[owner])
                .toArray();
    }

    /**
     * Returns the worker that ranks first for a queue. This is rendezvous hashing: it needs no other queue, and makes the shares
     * even only on average.
     */
    public static long firstChoice(long queue, long[] workers) {
        requireWorkers(workers);
        long best = workers[0];
        for (long worker : workers) {
            best = rank(queue, worker) < rank(queue, best) ? worker : best;
        }
        return best;
    }

    private static void requireWorkers(long[] workers) {
        if (workers.length == 0) {
            throw new IllegalArgumentException("there must be at least one worker");
        }
    }

    /** A worker that refuses a queue never accepts it later, so it is enough to keep each queue's best remaining pair. */
    private void assignByRank() {
        PriorityQueue<Pair> pairs = new PriorityQueue<>(Comparator.comparingLong(Pair::rank));
        for (int queue = 0; queue < queues.length; queue++) {
            pairs.add(bestPair(queue));
        }
        while (!pairs.isEmpty()) {
            Pair pair = pairs.remove();
            if (pair.worker < 0) {
                give(pair.queue, smallestShare());
            } else if (accepts(pair.worker, pair.queue)) {
                give(pair.queue, pair.worker);
            } else {
                pairs.add(bestPair(pair.queue));
            }
        }
    }

    /** If no worker accepts the queue, the pair has the worker -1, and ranks after all others. */
    private Pair bestPair(int queue) {
        int best = -1;
        long bestRank = queues[queue] >>> 1;
        for (int worker = 0; worker < workers.length; worker++) {
            long rank = rank(queues[queue], workers[worker]);
            if (rank < bestRank && accepts(worker, queue)) {
                best = worker;
                bestRank = rank;
            }
        }
        return new Pair(bestRank, queue, best);
    }

    private boolean accepts(int worker, int queue) {
        return shares[worker] < minimumShare
                || (weights[queue] <= spareWeight && shares[worker] + weights[queue] <= minimumShare + largestWeight);
    }

    private void give(int queue, int worker) {
        spareWeight -= Math.max(0, weights[queue] - Math.max(0, minimumShare - shares[worker]));
        shares[worker] += weights[queue];
        owners[queue] = worker;
    }

    /** A worker that gains a queue here never loses one, so each queue moves at most once. */
    private void level() {
        while (shares[largestShare()] - shares[smallestShare()] > largestWeight) {
            int from = largestShare();
            int to = smallestShare();
            int moving = bestQueue(from, to);
            shares[from] -= weights[moving];
            give(moving, to);
        }
    }

    /** The queue of one worker that ranks first for another. */
    private int bestQueue(int from, int to) {
        int best = -1;
        for (int queue = 0; queue < queues.length; queue++) {
            if (owners[queue] == from
                    && (best < 0 || rank(queues[queue], workers[to]) < rank(queues[best], workers[to]))) {
                best = queue;
            }
        }
        return best;
    }

    private int smallestShare() {
        return extremeShare(-1);
    }

    private int largestShare() {
        return extremeShare(1);
    }

    private int extremeShare(int sign) {
        int found = 0;
        for (int worker = 1; worker < shares.length; worker++) {
            found = sign * shares[worker] > sign * shares[found] ? worker : found;
        }
        return found;
    }

    /**
     * A negative number, and the lowest ranks first. It is the finalizer of SplitMix64. Releases must agree on it, or queues
     * move during a rolling upgrade.
     */
    private static long rank(long queue, long worker) {
        long mixed = queue + worker * 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return (mixed ^ (mixed >>> 31)) | Long.MIN_VALUE;
    }
}
