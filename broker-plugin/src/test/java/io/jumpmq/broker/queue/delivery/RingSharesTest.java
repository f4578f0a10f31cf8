package io.jumpmq.broker.queue.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The cost of the rule is bounded. */
class RingSharesTest {
    private static final int QUEUES = 2_000;

    private final RingShares ring = ring();

    private static RingShares ring() {
        Map<String, Integer> weights = new LinkedHashMap<>();
        IntStream.range(0, QUEUES).forEach(i -> weights.put("q" + i, 1));
        return new RingShares(weights, SpreadLimits.DEFAULT);
    }

    private RingShares.Place place(int queue) {
        return new RingShares.Place(ring, queue, 0);
    }

    private static long[] workers(int first, int count) {
        return LongStream.range(first, first + count)
                .map(worker -> worker << 16)
                .toArray();
    }

    @Test
    void queuesThatSeeTheSameWorkersShareOneResult() {
        assertThat(IntStream.range(0, QUEUES))
                .allMatch(queue -> place(queue).choose(workers(0, 100), 0).isPresent());
    }

    @Test
    void queuesThatSeeDifferentWorkersMustWaitOnceTheBudgetIsSpent() {
        assertThat(IntStream.range(0, QUEUES)
                        .filter(queue ->
                                place(queue).choose(workers(queue, 100), 0).isPresent()))
                .hasSize(SpreadLimits.DEFAULT.pairs() / QUEUES / 100);
        assertThat(place(99).choose(workers(99, 100), RingShares.BUDGET_MILLIS)).isPresent();
    }

    @Test
    void beyondTheLimitEachQueueTakesItsFirstChoice() {
        long[] workers = workers(0, SpreadLimits.DEFAULT.pairs() / QUEUES + 1);
        assertThat(IntStream.range(0, QUEUES))
                .allMatch(queue -> place(queue).choose(workers, 0).getAsLong()
                        == place(queue).firstChoice(workers));
    }
}
