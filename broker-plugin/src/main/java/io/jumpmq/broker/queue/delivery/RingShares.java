package io.jumpmq.broker.queue.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.ring.Spread;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The queues among which one ring spreads its workers, and the latest results of {@link Spread} for them. The leaders on a node
 * share it, so the queues that see the same workers cause one calculation. Any thread may use it.
 */
public final class RingShares {
    /** The calculations of one ring may read {@link SpreadLimits#pairs} pairs in this time. */
    static final long BUDGET_MILLIS = 1_000;

    /**
     * One queue of a ring.
     *
     * @param waitTimeoutMillis the ring's {@code ordered-timeout} while it waits for any queue; otherwise 0
     */
    public record Place(RingShares ring, int index, long waitTimeoutMillis) {
        /**
         * The queue's worker, if all queues of the ring have these workers. It is empty if the ring has used up its budget,
         * because its queues see many different sets of workers.
         *
         * @param workers in ascending order, and at least one
         */
        OptionalLong workerAmong(long[] workers, long nowMillis) {
            return (long) ring.queues.length * workers.length > ring.limits.pairs()
                    ? OptionalLong.of(firstChoice(workers))
                    : ring.workerOf(index, workers, nowMillis);
        }

        long firstChoice(long[] workers) {
            return Spread.firstChoice(ring.queues[index], workers);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // The arrays are never changed, and these records are not compared.
    private record Result(long[] workers, long[] owners) {}

    final SpreadLimits limits;

    private final long[] queues;
    private final int[] weights;

    /** The newest comes first. */
    private final Deque<Result> results = new ArrayDeque<>();

    /** The time up to which calculations have spent the budget. */
    private long spentUntilMillis = Long.MIN_VALUE;

    /** @param weightsByName its order gives each queue its {@linkplain Place#index index} */
    public RingShares(Map<String, Integer> weightsByName, SpreadLimits limits) {
        this.limits = limits;
        this.queues = weightsByName.keySet().stream()
                .mapToLong(name -> HashAlgorithm.JUMP.hash(name.getBytes(UTF_8)))
                .toArray();
        this.weights =
                weightsByName.values().stream().mapToInt(Integer::intValue).toArray();
    }

    /** Whether both have the same queues and weights, in the same order. */
    public boolean isLike(RingShares other) {
        return Arrays.equals(queues, other.queues) && Arrays.equals(weights, other.weights);
    }

    private synchronized OptionalLong workerOf(int index, long[] workers, long nowMillis) {
        for (Result result : results) {
            if (Arrays.equals(result.workers, workers)) {
                return OptionalLong.of(result.owners[index]);
            }
        }
        if (spentUntilMillis > nowMillis + BUDGET_MILLIS) {
            return OptionalLong.empty();
        }
        spentUntilMillis = Math.max(spentUntilMillis, nowMillis)
                + 1
                + BUDGET_MILLIS * queues.length * workers.length / limits.pairs();
        results.addFirst(new Result(workers, Spread.assign(queues, weights, workers)));
        if (results.size() > limits.results()) {
            results.removeLast();
        }
        return OptionalLong.of(results.getFirst().owners[index]);
    }
}
