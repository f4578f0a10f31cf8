package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stats.StuckKey.Exemption;
import io.jumpmq.broker.queue.stats.StuckKey.Outcome;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the list of stuck keys says about each key's last attempt. */
class LastOutcomeTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.handlingIncidents());

    private void publish(int keys) {
        IntStream.range(0, keys).forEach(i -> test.publish(Letter.of("m").key("k" + i)));
    }

    private List<StuckKey> stuck() {
        return test.queue
                .keys()
                .stuck(KeyOperations.OVERDUE_MILLIS, 1_000, test.now)
                .oldestFirst();
    }

    @ParameterizedTest
    @CsvSource({"REQUEUE, REJECTED,", "NACK, NACKED,", "RETURN, RETURNED, OUTCOME", "TIMEOUT, TIMED_OUT,"})
    void aStuckKeyShowsHowItsLastAttemptEnded(Settlement how, Outcome outcome, Exemption exemption) {
        test.consume("c", 10);
        publish(1);
        test.queue.settle(how, test.channel.taken(), test.now);
        assertThat(stuck())
                .singleElement()
                .returns(outcome, StuckKey::lastOutcome)
                .returns(exemption, StuckKey::exemption);
        assertThat(test.queue.statistics().elasticFigures().failures().timeouts())
                .isEqualTo(how == Settlement.TIMEOUT ? 1 : 0);
    }

    @Test
    void aKeyThatWaitsForTheEndOfAnOutageHasNoTimeForItsRetry() {
        test.consume("c", 0);
        publish(300);
        test.queue.settle(Settlement.NACK, test.channel.taken(), test.now);
        assertThat(stuck())
                .filteredOn(StuckKey::awaitsEndOfOutage)
                .hasSizeGreaterThan(50)
                .allMatch(key -> key.state() == StuckKey.State.RETRYING && key.nextAttemptInMillis() < 0)
                .allMatch(key -> key.lastOutcome() == Outcome.NACKED);

        test.pass(2_000);
        assertThat(stuck())
                .as("the keys that failed before the outage was recognised")
                .filteredOn(key -> key.exemption() != Exemption.OUTAGE)
                .isNotEmpty()
                .allMatch(StuckKey::awaitsEndOfOutage);
    }

    @Test
    void aSuspectIsListedAsWaitingForItsTrial() {
        publish(3);
        for (int departure = 0; departure < 2; departure++) {
            QueueConsumer consumer = test.consume("c", 10);
            test.queue.remove(List.of(consumer), test.channel.taken(), test.now);
        }
        test.consume("c", 10);
        test.queue.add(new QueueConsumer(test.channel, "d", false, false, 10, false, 0), test.now);
        test.pass(1);
        assertThat(stuck())
                .isNotEmpty()
                .allMatch(StuckKey::awaitsTrial)
                .allMatch(key -> key.lastOutcome() == Outcome.CONSUMER_WENT_AWAY);
    }

    @Test
    void aSuspectIsNoLongerListedOnceItIsDelivered() {
        publish(3);
        for (int departure = 0; departure < 2; departure++) {
            QueueConsumer consumer = test.consume("c", 10);
            test.queue.remove(List.of(consumer), test.channel.taken(), test.now);
        }
        test.consume("c", 10);
        test.queue.add(new QueueConsumer(test.channel, "d", false, false, 10, false, 0), test.now);
        test.pass(1);
        assertThat(stuck()).isNotEmpty();

        for (int second = 0; second < 10; second++) {
            test.pass(1_000);
        }

        assertThat(test.channel.taken()).hasSize(3);
        assertThat(stuck()).isEmpty();
    }
}
