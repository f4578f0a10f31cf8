package io.jumpmq.ring;

import java.util.Arrays;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.PriorityQueue;
import java.util.stream.IntStream;

/**
 * Spreads a ring's queues over workers by weight. The result depends only on the queues and the workers, and not on their order
 * or on earlier results. So the leaders of all queues find the same result without asking each other.
 *
 * <p>A hash ranks all pairs of a queue and a worker. In that order, a worker takes a queue if it still lacks the
 * <i>minimum count</i> of queues, or if enough queues remain for the others to reach that count. A worker that joins or leaves
 * changes no other pair's rank, so most queues stay where they are.
 *
 * <p>The weights matter only afterwards, so a small change of a weight usually moves no queue. Queues move from the largest
 * share to the smallest until these differ by less than the largest and the smallest weight together. The time grows with the
 * number of pairs.
 */
public final class Spread {
    private record Pair(long rank, int queue, int worker) {}

    private final long[] queues;
    private final int[] weights;
    private final long[] workers;
    private final int[] owners;
    private final int[] counts;
    private final long[] shares;
    private final int minimumCount;

    /** How many workers may still take one queue more than the minimum count. */
    private int spareCount;

    private Spread(long[] queues, int[] weights, long[] workers) {
        this.queues = queues;
        this.weights = weights;
        this.workers = workers;
        this.owners = new int[queues.length];
        this.counts = new int[workers.length];
        this.shares = new long[workers.length];
        this.minimumCount = queues.length / workers.length;
        this.spareCount = queues.length % workers.length;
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
            if (accepts(pair.worker)) {
                spareCount -= ++counts[pair.worker] > minimumCount ? 1 : 0;
                give(pair.queue, pair.worker);
            } else {
                pairs.add(bestPair(pair.queue));
            }
        }
    }

    private Pair bestPair(int queue) {
        int best = -1;
        long bestRank = Long.MAX_VALUE;
        for (int worker = 0; worker < workers.length; worker++) {
            long rank = rank(queues[queue], workers[worker]);
            if (rank < bestRank && accepts(worker)) {
                best = worker;
                bestRank = rank;
            }
        }
        return new Pair(bestRank, queue, best);
    }

    private boolean accepts(int worker) {
        return counts[worker] < minimumCount + Math.min(1, spareCount);
    }

    private void give(int queue, int worker) {
        shares[worker] += weights[queue];
        owners[queue] = worker;
    }

    /** The moving queue weighs less than the gap between the two shares, so each move brings them closer. */
    private void level() {
        IntSummaryStatistics all = Arrays.stream(weights).summaryStatistics();
        long unevenGap = (long) all.getMax() + all.getMin();
        while (queues.length > 0 && shares[largestShare()] - shares[smallestShare()] >= unevenGap) {
            int from = largestShare();
            int to = smallestShare();
            int moving = bestQueue(from, to);
            shares[from] -= weights[moving];
            give(moving, to);
        }
    }

    /** The heaviest queue of one worker. Among equal ones, it is the one that ranks first for another worker. */
    private int bestQueue(int from, int to) {
        return IntStream.range(0, queues.length)
                .filter(queue -> owners[queue] == from)
                .boxed()
                .min(Comparator.comparingInt((Integer queue) -> -weights[queue])
                        .thenComparingLong(queue -> rank(queues[queue], workers[to])))
                .orElseThrow();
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
