package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import org.junit.jupiter.api.Test;

/** What an elastic queue reports of long waits, with and without an expected wait. */
class ExpectedWaitTest {
    private static final long EXPECTED_MILLIS = 150_000;

    private TimedWorkers test =
            new TimedWorkers(TimedWorkers.rules(Balance.AUTO, false).expectingWait(EXPECTED_MILLIS));

    private StuckFigures stuck() {
        return test.queue.keys().figures();
    }

    private void assertKeepsUpFor(long millis) {
        for (long passed = 0; passed < millis; passed += 2_000) {
            test.pass(2_000);
            assertThat(test.verdict().kind()).as("after %d ms", passed).isEqualTo(Verdict.Kind.KEEPS_UP);
            assertThat(stuck().stuckKeys()).isZero();
        }
    }

    @Test
    void aMessageMayWaitForThatTimeAndThenBeHeldAsLong() {
        test.handler = job -> job.ack(140_000);
        test.join(1, 5);
        test.publish("t/k", 10);

        assertKeepsUpFor(290_000);
        assertThat(test.doneMillis).hasSize(10);
    }

    @Test
    void aQueueWithoutConsumersStillAsksForOneAndIsReportedAfterThatTime() {
        test.publish("t/k");

        assertKeepsUpFor(EXPECTED_MILLIS - 2_000);
        assertThat(test.verdict().neededConsumers()).isEqualTo(1);

        test.pass(6_000);
        assertThat(test.verdict().kind()).isEqualTo(Verdict.Kind.NO_CONSUMERS);
    }

    @Test
    void aHangIsReportedAfterThatTime() {
        test.handler = job -> {};
        test.join(1, 1);
        test.publish("t/k");

        assertKeepsUpFor(EXPECTED_MILLIS - 2_000);
        test.pass(6_000);

        assertThat(stuck().overdueKeys()).isEqualTo(1);
        assertThat(stuck().areHarmless(EXPECTED_MILLIS, test.now)).isFalse();
    }

    @Test
    void theOldBacklogOfAKeyThatHasJustRecoveredDoesNotKeepUp() {
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(1, 1);
        test.queue.keys().pause(ScriptedQueue.key("k"), test.now);
        test.publish("t/k#1");
        test.publish("t/k#2");
        test.pass(EXPECTED_MILLIS + 10_500);

        test.queue.keys().resume(ScriptedQueue.key("k"), test.now);

        assertThat(test.await(() -> test.verdict().kind() == Verdict.Kind.KEEPS_UP, 4_000))
                .isGreaterThan(4_000);
    }

    @Test
    void aPassedMessageIsNotHarmlessAfterThatTime() {
        test.handler = job -> job.ack(job.name.equals("t/hung") ? 600_000 : 100);
        test.join(1, 5);
        test.publish("t/hung");
        test.pass(1_000);
        test.publish("t/other");

        test.pass(EXPECTED_MILLIS + 4_000);

        assertThat(stuck().overdueKeys()).isEqualTo(1);
        assertThat(stuck().areHarmless(EXPECTED_MILLIS, test.now)).isFalse();
    }

    @Test
    void aPassedMessageIsHarmlessUntilAnotherWaitsForIt() {
        test = new TimedWorkers(TimedWorkers.rules(Balance.AUTO, false));
        test.handler = job -> job.ack(job.name.equals("t/countdown#1") ? 600_000 : 100);
        test.join(1, 5);
        test.publish("t/countdown#1");
        test.pass(1_000);
        test.publish("t/other");
        test.pass(40_000);
        assertThat(stuck().overdueKeys()).isEqualTo(1);
        assertThat(stuck().areHarmless(0, test.now)).isTrue();

        test.publish("t/countdown#2");
        test.pass(4_000);

        assertThat(stuck().areHarmless(0, test.now)).isFalse();
    }
}
