package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.HungMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which running job a late message names, so that an operator can skip it. */
class SuspectJobTest {
    private final TimedWorkers test = new TimedWorkers(TimedWorkers.rules(Balance.AUTO, true));

    @ParameterizedTest
    @CsvSource({"t/k#2, 1, 2, true", "t/other, 1, 1, true", "t/other, 2, 2, false"})
    void theSuspectIsTheOneLongJobThatKeepsTheMessage(String waiting, int jobs, int handlers, boolean isKnown) {
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(1, handlers);
        List.of("t/k#1", "t/second").subList(0, jobs).forEach(test::publish);
        test.publish(waiting);
        test.pass(32_000);

        HungMessage suspect = test.verdict().late().suspect();
        assertThat(suspect == null ? null : new String(suspect.key(), UTF_8)).isEqualTo(isKnown ? "t/k" : null);
    }

    @Test
    void aShortJobIsNoSuspect() {
        test.handler = job -> job.ack(3_000);
        test.join(1, 2);
        test.publish("t/k#", 20);
        test.pass(40_000);

        assertThat(test.verdict().late().waitsFor()).isEqualTo(Obstacle.ORDER);
        assertThat(test.verdict().late().suspect()).isNull();
    }
}
