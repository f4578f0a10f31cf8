package io.jumpmq.broker.queue.window;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Feeds one consumer without a prefetch limit from an endless backlog, in simulated time. */
class DeliveryWindowTest {
    private record Sent(int number, int depth, long millis) {}

    private record Running(Sent sent, double endMillis) {}

    private final WindowUnderTest window = new WindowUnderTest();
    private final QueueConsumer consumer = window.consumer;
    private final SplittableRandom random = new SplittableRandom(1);
    private final ArrayDeque<Sent> prefetched = new ArrayDeque<>();
    private final PriorityQueue<Running> running = new PriorityQueue<>(Comparator.comparingDouble(Running::endMillis));
    private double now;

    private void fill() {
        while (consumer.hasRoom()) {
            consumer.countDelivery();
            consumer.occupySlot();
            window.delivered((long) now);
            prefetched.add(new Sent(consumer.delivered(), consumer.unacknowledged(), (long) now));
        }
    }

    /** Processes messages, and returns the mean number of unsettled deliveries at their acknowledgements. */
    private double process(int messages, int handlers, DoubleSupplier workMillis) {
        double sum = 0;
        for (int message = 0; message < messages; message++) {
            fill();
            while (running.size() < handlers && !prefetched.isEmpty()) {
                running.add(new Running(prefetched.remove(), now + workMillis.getAsDouble()));
            }
            Running done = running.remove();
            now = done.endMillis;
            sum += consumer.unacknowledged();
            window.acknowledged(done.sent.number, done.sent.depth, (long) now - done.sent.millis, (long) now);
            consumer.freeSlot();
        }
        return sum / messages;
    }

    private double jittered(double millis, double share) {
        return millis * random.nextDouble(1 - share, 1 + share);
    }

    @Test
    void oneThreadHoldsAFewMessagesEvenAfterItsWorkHasBecomeSlower() {
        assertThat(process(5_000, 1, () -> 20 * random.nextExponential())).isBetween(2.0, 9.0);
        assertThat(process(5_000, 1, () -> 200 * random.nextExponential())).isBetween(2.0, 4.0);
        assertThat(process(5_000, 1, () -> 2_000)).isBetween(2.0, 4.0);
    }

    @Test
    void aFastThreadHoldsEnoughMessagesForATenthOfASecond() {
        process(1_000, 1, () -> 1);

        assertThat(process(1_000, 1, () -> 1)).isBetween(90.0, 120.0);
    }

    @Test
    void aThousandHandlersAreBusyAfterAFewRounds() {
        process(30_000, 1_000, () -> jittered(1_000, 0.05));

        assertThat(now).as("milliseconds for 30 rounds of work").isLessThan(34_000);
    }

    @ParameterizedTest
    @CsvSource({
        "8, 0.001",
        "8, 0.15",
        "100, 0.001",
        "100, 0.05",
        "100, 0.15",
        "100, 0.3",
        "1000, 0.001",
        "1000, 0.15",
        "1000, 0.9"
    })
    void allHandlersStayBusyWhenTheWorkBecomesTenTimesSlower(int handlers, double jitter) {
        int messages = 50 * handlers;
        for (int millis : new int[] {1_000, 10_000}) {
            double start = now;
            double unsettled = process(messages, handlers, () -> jittered(millis, jitter));

            assertThat((double) messages * millis / handlers / (now - start))
                    .as("share of the capacity with work of %d ms", millis)
                    .isGreaterThan(0.85);
            assertThat(unsettled).isLessThan(4.0 * handlers);
        }
    }

    @Test
    void aBatchThatIsAcknowledgedMessageByMessageKeepsItsRoomWhenItsWriteIsSlow() {
        for (int round = 0; round < 60; round++) {
            fill();
            assertThat(prefetched).as("round %d", round).hasSizeGreaterThanOrEqualTo(12);
            now += round % 6 < 3 ? 50 : 600;
            process(12, 1, () -> 1);
        }
    }

    @Test
    void aSilentNewConsumerGetsAsManyDeliveriesAsOthersProcessTogether() {
        fill();
        window.widenIfSilent(100, 1_000);
        fill();

        assertThat(consumer.unacknowledged()).isEqualTo(100);
    }

    @Test
    void aRaiseOfThePrefetchLimitWidensTheWindowUntilItIsTakenBack() {
        consumer.setPrefetch(50);
        fill();
        int first = consumer.unacknowledged();

        consumer.setPrefetch(150);
        consumer.setPrefetch(60);
        fill();

        assertThat(first).isEqualTo(16);
        assertThat(consumer.unacknowledged()).isEqualTo(first + 10);
    }

    @Test
    void aSilentConsumerGetsMoreDeliveriesAtGrowingIntervals() {
        fill();
        int first = consumer.unacknowledged();

        assertThat(window.widenIfSilent(0, 999)).isFalse();
        assertThat(window.widenIfSilent(0, 1_000)).isTrue();
        assertThat(window.widenIfSilent(0, 3_000)).as("while it has room").isFalse();
        fill();
        assertThat(window.widenIfSilent(0, 2_999)).isFalse();
        assertThat(window.widenIfSilent(0, 3_000)).isTrue();
        fill();
        assertThat(window.widenIfSilent(0, 6_999)).isFalse();
        assertThat(consumer.unacknowledged()).isEqualTo(first + 6);
    }
}
