package io.jumpmq.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Arrays;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class SpreadTest {
    private static final long SEED = Long.getLong("seed", 1);

    private final SplittableRandom random = new SplittableRandom(SEED);

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    enum Weights {
        EQUAL(random -> 100),
        NEARLY_EQUAL(random -> random.nextInt(33, 35)),
        MIXED(random -> random.nextInt(1, 11)),
        VERY_UNEQUAL(random -> random.nextInt(4) == 0 ? 100 : 1);

        private final ToIntFunction<SplittableRandom> draw;

        Weights(ToIntFunction<SplittableRandom> draw) {
            this.draw = draw;
        }

        int[] of(int queues, SplittableRandom random) {
            return IntStream.range(0, queues).map(i -> draw.applyAsInt(random)).toArray();
        }
    }

    private long[] ids(int count) {
        return random.longs(count).toArray();
    }

    private static long gap(int[] weights, long[] workers, long[] owners) {
        Map<Long, Long> shares = Arrays.stream(workers).boxed().collect(Collectors.toMap(id -> id, id -> 0L));
        for (int queue = 0; queue < owners.length; queue++) {
            shares.put(owners[queue], shares.get(owners[queue]) + weights[queue]);
        }
        LongSummaryStatistics all = shares.values().stream().collect(Collectors.summarizingLong(share -> share));
        return all.getMax() - all.getMin();
    }

    @ParameterizedTest
    @EnumSource
    void sharesDifferByLessThanTheLargestAndTheSmallestWeight(Weights kind) {
        for (int round = 0; round < 1_000; round++) {
            int[] weights = kind.of(random.nextInt(1, 65), random);
            long[] workers = ids(random.nextInt(1, 25));

            assertThat(gap(weights, workers, Spread.assign(ids(weights.length), weights, workers)))
                    .as("seed %d, round %d", SEED, round)
                    .isLessThan(Arrays.stream(weights).max().orElseThrow()
                            + Arrays.stream(weights).min().orElseThrow());
        }
    }

    @Test
    void sharesAreEvenAmongManyQueuesAndWorkers() {
        int[] weights = Weights.VERY_UNEQUAL.of(10_000, random);
        long[] workers = ids(100);

        assertThat(gap(weights, workers, Spread.assign(ids(weights.length), weights, workers)))
                .as("seed %d", SEED)
                .isLessThanOrEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource
    void theOrderOfQueuesAndWorkersDoesNotMatter(Weights kind) {
        for (int round = 0; round < 200; round++) {
            int[] weights = kind.of(random.nextInt(1, 65), random);
            long[] queues = ids(weights.length);
            long[] workers = ids(random.nextInt(1, 25));
            int[] reversedWeights = IntStream.range(0, weights.length)
                    .map(i -> weights[weights.length - 1 - i])
                    .toArray();

            assertThat(reversed(Spread.assign(reversed(queues), reversedWeights, reversed(workers))))
                    .as("seed %d, round %d", SEED, round)
                    .isEqualTo(Spread.assign(queues, weights, workers));
        }
    }

    private static long[] reversed(long[] values) {
        return IntStream.range(0, values.length)
                .mapToLong(i -> values[values.length - 1 - i])
                .toArray();
    }

    /** A leave is the same change backwards. The minimum is the mean number of queues of the worker that joins. */
    private double movesPerMinimum(Weights kind, int queueCount, int workersAfter, int rounds) {
        long moves = 0;
        for (int round = 0; round < rounds; round++) {
            int[] weights = kind.of(queueCount, random);
            long[] queues = ids(queueCount);
            long[] workers = ids(workersAfter);
            long[] before = Spread.assign(queues, weights, Arrays.copyOf(workers, workersAfter - 1));
            long[] after = Spread.assign(queues, weights, workers);
            moves += IntStream.range(0, queueCount)
                    .filter(queue -> before[queue] != after[queue])
                    .count();
        }
        return (double) moves / rounds * workersAfter / queueCount;
    }

    @ParameterizedTest
    @CsvSource({"4, 8", "16, 24", "48, 16"})
    void aJoinMovesOnAverageAtMostTwiceTheMinimum(int queues, int mostWorkers) {
        for (Weights kind : Weights.values()) {
            double mean = IntStream.rangeClosed(2, mostWorkers)
                    .mapToDouble(workers -> movesPerMinimum(kind, queues, workers, 60))
                    .average()
                    .orElseThrow();
            assertThat(mean).as("seed %d, %s", SEED, kind).isLessThanOrEqualTo(kind == Weights.VERY_UNEQUAL ? 2.1 : 2);
        }
    }

    /** A minimal change of one weight moves about as much weight between queues as it adds or removes. */
    @ParameterizedTest
    @CsvSource({"48, 12", "48, 10", "48, 5", "16, 4", "16, 3"})
    void smallChangesOfWeightsPassAtMostTwiceTheirSizeBetweenWorkers(int queueCount, int workerCount) {
        long changed = 0;
        long handedOver = 0;
        for (int round = 0; round < 200; round++) {
            int[] weights = Weights.EQUAL.of(queueCount, random);
            long[] queues = ids(queueCount);
            long[] workers = ids(workerCount);
            for (int queue = 0; queue < 6; queue++) {
                long[] before = Spread.assign(queues, weights, workers);
                int change = random.nextInt(-50, 51);
                weights[queue] += change;
                long[] after = Spread.assign(queues, weights, workers);
                changed += Math.abs(change);
                handedOver += IntStream.range(0, queueCount)
                        .filter(i -> before[i] != after[i])
                        .map(i -> weights[i])
                        .sum();
            }
        }
        assertThat(changed + handedOver).as("seed %d", SEED).isLessThanOrEqualTo(2 * changed);
    }

    @Test
    void theFirstChoiceChangesOnlyToAWorkerThatJoins() {
        long[] workers = ids(10);
        long[] moved = Arrays.stream(ids(1_000))
                .filter(queue ->
                        Spread.firstChoice(queue, workers) != Spread.firstChoice(queue, Arrays.copyOf(workers, 9)))
                .map(queue -> Spread.firstChoice(queue, workers))
                .toArray();

        assertThat(moved).as("seed %d", SEED).hasSizeBetween(60, 140).containsOnly(workers[9]);
    }

    @Test
    void badInputIsRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> Spread.assign(ids(1), new int[] {1}, ids(0)));
        assertThatIllegalArgumentException().isThrownBy(() -> Spread.assign(ids(1), new int[] {0}, ids(1)));
        assertThatIllegalArgumentException().isThrownBy(() -> Spread.assign(ids(2), new int[] {1}, ids(1)));
    }
}
