package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A message has ended a queue's only worker three times, and the worker's restart takes longer than the retry delay. */
class SlowRestartTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.handlingIncidents());

    @BeforeEach
    void crashThreeTimes() {
        test.publish(Letter.of("fatal").key("bad"));
        for (int start = 0; start < 3; start++) {
            QueueConsumer worker = test.consume("c", 1);
            List<Delivery> taken = test.channel.taken();
            assertThat(taken).hasSize(1);
            test.queue.remove(List.of(worker), taken, test.now);
        }
    }

    private List<String> delivered() {
        return test.channel.taken().stream().map(RecordingChannel::body).toList();
    }

    @ParameterizedTest
    @CsvSource({"ACK", "REJECT", "REQUEUE"})
    void theKeyCountsAsCrashingUntilAnAttemptEndsInAnotherWay(Settlement how) {
        assertThat(test.queue.keys().figures().crashingKeys()).isOne();

        test.consume("c", 1);
        test.pass(60_000);
        test.queue.settle(how, test.channel.taken(), test.now);

        assertThat(test.queue.keys().figures().crashingKeys()).isZero();
    }

    @Test
    void anExpectedWaitExcusesOneFailedTrialButNotTwo() {
        long expectedMillis = 600_000;
        assertThat(test.queue.keys().figures().areHarmless(expectedMillis, test.now))
                .isTrue();

        QueueConsumer worker = test.consume("c", 1);
        test.pass(60_000);
        test.queue.remove(List.of(worker), test.channel.taken(), test.now);

        assertThat(test.queue.keys().figures().areHarmless(expectedMillis, test.now))
                .isFalse();
    }

    @Test
    void theRestartedWorkerGetsTheOtherKeys() {
        test.publish(Letter.of("healthy").key("good"));
        test.pass(10_000);

        test.consume("c", 1);

        assertThat(delivered()).containsExactly("healthy");
    }

    @ParameterizedTest
    @CsvSource({"10000, 10000, 12500", "600000, 45000, 60000"})
    void theMessageWaitsAsLongAsTheRestartTookWithJitterUpToTheLongestDelay(
            long restartMillis, long leastMillis, long mostMillis) {
        test.pass(restartMillis);
        test.consume("c", 1);

        test.pass(leastMillis - 1);
        assertThat(delivered()).isEmpty();
        test.pass(mostMillis - leastMillis + 1);
        assertThat(delivered()).containsExactly("fatal");
    }

    @Test
    void shortLivedWorkersDoNotPostponeTheMessageForEver() {
        test.pass(10_000);
        test.queue.remove(List.of(test.consume("c", 1)), List.of(), test.now);
        test.pass(12_500);

        test.consume("c", 1);

        assertThat(delivered()).containsExactly("fatal");
    }
}
