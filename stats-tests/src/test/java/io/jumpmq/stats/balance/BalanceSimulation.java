package io.jumpmq.stats.balance;

import static io.jumpmq.stats.balance.BucketShares.BUCKETS;

import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Balancer;
import io.jumpmq.ring.Traffic;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Simulates an elastic queue with the real balancer and members of equal weight. The balancer sees only randomly drawn
 * arrivals, and its result is judged by the buckets' true shares of the load.
 */
final class BalanceSimulation {
    private final Set<String> members = new HashSet<>();
    private final SplittableRandom random;
    private final BucketShares keys;
    private Assignment assignment = Assignment.empty(BUCKETS);
    private Traffic traffic = Traffic.none(BUCKETS);
    private double keysMoved;

    BalanceSimulation(int memberCount, long seed) {
        random = new SplittableRandom(-seed);
        keys = BucketShares.zipf(0, seed);
        Assignment.Edit edit = assignment.edit();
        for (int i = 0; i < memberCount; i++) {
            members.add("m" + i);
            edit.join("m" + i, 1, true);
        }
        assignment = edit.apply();
    }

    /**
     * Returns {@link #excess} for each second, from 0 to {@code seconds}.
     *
     * @param burst how many messages of one key arrive together
     */
    double[] run(BucketShares workload, int seconds, int perSecond, int burst) {
        double[] excess = new double[seconds + 1];
        excess[0] = excess(workload);
        int[] arrivals = new int[BUCKETS];
        long roundSeconds = 0;
        for (int second = 1; second <= seconds; second++) {
            for (int sent = 0; sent < perSecond; sent += burst) {
                arrivals[workload.draw(random)] += burst;
            }
            long epoch = assignment.epoch();
            roundSeconds++;
            if (Traffic.isRound(1000 * roundSeconds, perSecond * roundSeconds)) {
                endRound(arrivals);
                arrivals = new int[BUCKETS];
                roundSeconds = 0;
            }
            excess[second] = assignment.epoch() == epoch ? excess[second - 1] : excess(workload);
        }
        return excess;
    }

    private void endRound(int[] arrivals) {
        Assignment before = assignment;
        traffic = traffic.plus(arrivals);
        assignment = Balancer.rebalance(before, traffic, members);
        assignment.forEachMove(before, (bucket, from, to) -> keysMoved += keys.share(bucket));
    }

    /**
     * The busiest member's load divided by the least that any assignment could achieve. That lower bound is the larger
     * of the mean load and the hottest bucket's load.
     */
    private double excess(BucketShares workload) {
        Map<String, Double> loads = new HashMap<>();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            loads.merge(assignment.ownerOf(bucket), workload.share(bucket), Double::sum);
        }
        return Collections.max(loads.values()) / Math.max(1.0 / members.size(), workload.hottest());
    }

    /** The percentage of keys that have moved. A key that moves twice counts twice. */
    double percentOfKeysMoved() {
        return 100 * keysMoved;
    }

    int[] bucketsOfOneMember(int count) {
        return IntStream.range(0, BUCKETS)
                .filter(bucket -> "m0".equals(assignment.ownerOf(bucket)))
                .limit(count)
                .toArray();
    }
}
