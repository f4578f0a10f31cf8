package io.jumpmq.broker.queue.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.port.WorkerIds;
import io.jumpmq.ring.Spread;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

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
         * The queue's consumer, if all queues of the ring have these consumers. The rule first chooses a worker, and then spreads
         * that worker's queues over its channels. The result is empty if the ring has used up its budget, because its queues see
         * many different sets of workers.
         *
         * @param ids the consumers' {@link WorkerIds}, in ascending order; at least one
         */
        OptionalLong choose(long[] ids, long nowMillis) {
            return (long) ring.queues.length * workersOf(ids).length > ring.limits.pairs()
                    ? OptionalLong.of(firstChoice(ids))
                    : ring.choose(index, ids, nowMillis);
        }

        /** Chooses without regard to the ring's other queues. */
        long firstChoice(long[] ids) {
            long queue = ring.queues[index];
            return Spread.firstChoice(queue, channelsOf(Spread.firstChoice(queue, workersOf(ids)), ids));
        }
    }

    /**
     * The last three arrays have an element for each queue.
     *
     * @param channelCounts over how many channels its worker's queues were last spread; 0 if they were not
     * @param channels which of these channels it got then, counted from 0
     */
    @SuppressWarnings("ArrayRecordComponent") // These records are not compared.
    private record Result(long[] workers, long[] owners, int[] channelCounts, int[] channels) {}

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

    private static long[] workersOf(long[] ids) {
        return Arrays.stream(ids).map(WorkerIds::workerOf).distinct().toArray();
    }

    private static long[] channelsOf(long worker, long[] ids) {
        return Arrays.stream(ids).filter(id -> WorkerIds.workerOf(id) == worker).toArray();
    }

    private synchronized OptionalLong choose(int index, long[] ids, long nowMillis) {
        Result result = resultFor(workersOf(ids), nowMillis);
        if (result == null) {
            return OptionalLong.empty();
        }
        long[] channels = channelsOf(result.owners[index], ids);
        if (channels.length == 1) {
            return OptionalLong.of(channels[0]);
        } else if (result.channelCounts[index] != channels.length) {
            if (isBudgetSpent(nowMillis)) {
                return OptionalLong.empty();
            }
            spreadOverChannels(result, result.owners[index], channels.length, nowMillis);
        }
        return OptionalLong.of(channels[result.channels[index]]);
    }

    private @Nullable Result resultFor(long[] workers, long nowMillis) {
        for (Result result : results) {
            if (Arrays.equals(result.workers, workers)) {
                return result;
            }
        }
        if (isBudgetSpent(nowMillis)) {
            return null;
        }
        spend((long) queues.length * workers.length, nowMillis);
        results.addFirst(new Result(
                workers, Spread.assign(queues, weights, workers), new int[queues.length], new int[queues.length]));
        if (results.size() > limits.results()) {
            results.removeLast();
        }
        return results.getFirst();
    }

    private void spreadOverChannels(Result result, long worker, int count, long nowMillis) {
        int[] own = IntStream.range(0, queues.length)
                .filter(queue -> result.owners[queue] == worker)
                .toArray();
        spend((long) own.length * count, nowMillis);
        long[] channels = Spread.assign(
                Arrays.stream(own).mapToLong(queue -> queues[queue]).toArray(),
                Arrays.stream(own).map(queue -> weights[queue]).toArray(),
                LongStream.range(0, count).toArray());
        for (int i = 0; i < own.length; i++) {
            result.channelCounts[own[i]] = count;
            result.channels[own[i]] = (int) channels[i];
        }
    }

    private boolean isBudgetSpent(long nowMillis) {
        return spentUntilMillis > nowMillis + BUDGET_MILLIS;
    }

    private void spend(long pairs, long nowMillis) {
        spentUntilMillis = Math.max(spentUntilMillis, nowMillis) + 1 + BUDGET_MILLIS * pairs / limits.pairs();
    }
}
