package io.jumpmq.broker.queue.window;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** By how much single acknowledgements change a consumer's window. {@link DeliveryWindowTest} checks the effect on whole workloads. */
class DeliveryWindowStepsTest {
    private final WindowUnderTest window = new WindowUnderTest();
    private final QueueConsumer consumer = window.consumer;
    private long now = 1_000_000;

    /** Delivers as many messages as the window allows, and returns the number of unsettled ones. */
    private int fill() {
        while (consumer.hasRoom()) {
            assertThat(consumer.unacknowledged()).isLessThan(1_000);
            deliver();
        }
        return consumer.unacknowledged();
    }

    private void deliver() {
        consumer.countDelivery();
        consumer.occupySlot();
        window.delivered(now);
    }

    /** Acknowledges the oldest delivery after a gap. */
    private void acknowledge(long gapMillis, int depth, long latencyMillis) {
        now += gapMillis;
        window.acknowledged(consumer.delivered() - consumer.unacknowledged() + 1, depth, latencyMillis, now);
        consumer.freeSlot();
    }

    /** Measures the window: drops the unsettled deliveries, and fills it anew. */
    private int size() {
        while (consumer.unacknowledged() > 0) {
            consumer.freeSlot();
        }
        return fill();
    }

    /** Acknowledges deliveries one by one, 50 ms apart, and keeps the window full. */
    private void run(int acknowledgements, int depth, long latencyMillis) {
        for (int i = 0; i < acknowledgements; i++) {
            fill();
            acknowledge(50, depth, latencyMillis);
        }
    }

    @ParameterizedTest
    @CsvSource({"120,16,22", "121,16,20", "300,20,20", "300,16,19", "301,16,18"})
    void theWindowGrowsByThreeIfPromptByOneIfTolerableAndShrinksIfLate(long latencyMillis, int depth, int size) {
        run(1, 1, 100);

        run(1, depth, latencyMillis);

        assertThat(size()).isEqualTo(size);
    }

    @ParameterizedTest
    @CsvSource({"7,16", "8,19"})
    void theWindowGrowsOnlyIfHalfOfItIsUsed(int unsettled, int size) {
        IntStream.range(0, unsettled).forEach(unused -> deliver());

        acknowledge(50, 1, 10);

        assertThat(size()).isEqualTo(size);
    }

    @Test
    void lateDeliveriesShrinkTheWindowToTwo() {
        run(1, 1, 10);

        IntStream.range(0, 50).forEach(i -> run(1, 2, 500 + 200 * (i % 2)));

        assertThat(size()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"15,10,true", "15,11,false", "14,10,false"})
    void aSteadyLatencyAtAThirdLessDepthMeansThatTheWorkHasBecomeSlower(int repeats, int depth, boolean isSlower) {
        run(1, 1, 10);
        run(1, 15, 1_000);
        run(repeats, depth, 1_100);
        int before = size();

        run(1, depth, 750);

        assertThat(size() > before).isEqualTo(isSlower);
    }

    @Test
    void anAcknowledgementThatPassesOthersShowsHowManyAreProcessedTogether() {
        fill();

        window.acknowledged(12, 12, 10, now);

        assertThat(window.concurrency()).isEqualTo(12);
        assertThat(size()).isEqualTo(24);
    }

    @ParameterizedTest
    @CsvSource({"0,1,4", "2,24,4", "2,23,3", "3,1000,1"})
    void acknowledgementsFormABatchIfTheyAreCloseTogetherForTheirLatency(
            long gapMillis, long latencyMillis, int batch) {
        fill();

        IntStream.range(0, 4).forEach(unused -> acknowledge(gapMillis, 1, latencyMillis));

        assertThat(window.concurrency()).isEqualTo(batch);
    }

    @Test
    void theEvidenceOfABatchFades() {
        fill();
        IntStream.range(0, 4).forEach(unused -> acknowledge(0, 1, 10));

        IntStream.range(0, 400).forEach(i -> run(1, 2, 500 + 200 * (i % 2)));

        assertThat(window.concurrency()).isOne();
    }

    @Test
    void aConsumerIsSilentASecondAndTwoLatenciesAfterItsLastAcknowledgement() {
        run(1, 1, 300);
        fill();

        assertThat(window.widenIfSilent(0, now + 1_599)).isFalse();
        assertThat(window.widenIfSilent(0, now + 1_600)).isTrue();
    }

    /** Lets the consumer be silent for ten seconds with a full window, and returns by how much that has grown. */
    private int growthInSilence() {
        int before = fill();
        for (int second = 0; second < 10; second++) {
            now += 1_000;
            window.widenIfSilent(0, now);
            fill();
        }
        return fill() - before;
    }

    @Test
    void theStepsForASilentConsumerBeginAnewAfterAnAcknowledgement() {
        run(1, 1, 10);
        int first = growthInSilence();

        acknowledge(0, 1, 10);

        assertThat(growthInSilence()).isPositive().isEqualTo(first);
    }
}
