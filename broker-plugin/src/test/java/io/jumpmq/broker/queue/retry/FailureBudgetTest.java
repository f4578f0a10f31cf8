package io.jumpmq.broker.queue.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How many deliveries a queue allows before and during an outage and after it. */
class FailureBudgetTest {
    private static final long START = 1_000_000;

    private final RecordingGate gate = new RecordingGate();
    private final FailureBudget budget = new FailureBudget(gate);
    private long now = START;

    /** Delivers as many messages as are allowed, up to 100,000. */
    private int deliver() {
        int count = 0;
        for (; !gate.isPaused && count < 100_000; count++) {
            budget.delivered(now);
        }
        return count;
    }

    private void spend(int count) {
        for (int i = 0; i < count; i++) {
            budget.spend();
        }
    }

    private void beginProbes() {
        spend(150);
        budget.beginOutage(now);
    }

    /** Takes the next step, and returns whether that allows a probe. */
    private boolean step() {
        now = budget.nextDueMillis();
        return budget.step(now);
    }

    /** Takes all steps of a rise that begins now, and returns its duration. */
    private long rise() {
        long fromMillis = now;
        budget.rise(now);
        for (int i = 0; i < 100 && budget.isRising(); i++) {
            assertThat(step()).isFalse();
        }
        return now - fromMillis;
    }

    @Test
    void onlyAnOutageWithAnEmptyBudgetIsLimitedToProbes() {
        spend(150);
        assertThat(gate.isPaused).isFalse();

        budget.refill();
        budget.beginOutage(now);
        spend(149);
        assertThat(gate.isPaused).isFalse();

        spend(1);
        assertThat(budget.step(START + 249)).isFalse();
        assertThat(deliver()).isZero();
        assertThat(budget.step(START + 250)).isTrue();
        assertThat(deliver()).isOne();
    }

    @Test
    void theNewestMessagesGetTheSecondHalfOfTheBudget() {
        spend(74);
        assertThat(gate.prefersNewest).isFalse();

        spend(1);
        assertThat(gate.prefersNewest).isTrue();

        budget.refill();
        assertThat(gate.prefersNewest).isFalse();
    }

    @Test
    void theyGetTwoOfThreeProbes() {
        beginProbes();
        List<Boolean> newest = new ArrayList<>();

        for (int i = 0; i < 6; i++) {
            step();
            newest.add(gate.prefersNewest);
        }

        assertThat(newest).containsExactly(true, true, false, true, true, false);
        assertThat(deliver()).as("unused probes do not add up").isOne();
    }

    @ParameterizedTest
    @CsvSource({"250, 250", "5000, 250", "20000, 1000", "100000, 5000", "1000000, 5000"})
    void theTimeBetweenProbesIsATwentiethOfTheOutageWithinBounds(long ageMillis, long intervalMillis) {
        beginProbes();

        budget.step(START + ageMillis);

        assertThat(budget.nextDueMillis()).isEqualTo(START + ageMillis + intervalMillis);
    }

    @Test
    void theAnswerToAnOlderDeliveryIsNoneToAProbe() {
        budget.beginOutage(now);
        budget.delivered(now);

        budget.answered(now - 1, now + 10);
        assertThat(gate.awaitsProbe).isTrue();

        budget.answered(now, now + 10);
        assertThat(gate.awaitsProbe).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, 2000", "1500, 3000", "100000, 200000"})
    void aProbeIsUnansweredAfterTwiceTheTimeOfTheLatestAnswer(long tookMillis, long silenceMillis) {
        beginProbes();
        budget.answered(now - tookMillis, now);
        assertThat(budget.isUnanswered(now + 1_000_000)).isFalse();

        budget.delivered(now);
        budget.delivered(now + 1);

        assertThat(budget.isUnanswered(now + silenceMillis - 1)).isFalse();
        assertThat(budget.isUnanswered(now + silenceMillis)).isTrue();
    }

    @Test
    void anOperatorsRetryAddsOneDeliveryToALimitButStartsNone() {
        budget.allowOne();
        assertThat(budget.nextDueMillis()).isEqualTo(QueueEntry.NEVER);

        beginProbes();
        budget.allowOne();
        budget.allowOne();
        assertThat(deliver()).isEqualTo(2);
    }

    @Test
    void aRiseDoublesTheRateAndThenLiftsTheLimit() {
        beginProbes();
        now += 60_000;
        budget.rise(now);
        long startMillis = now;
        int[] byQuarterSecond = new int[14];

        while (budget.isRising()) {
            byQuarterSecond[(int) (now - startMillis) / 250] += deliver();
            step();
        }

        assertThat(byQuarterSecond[0]).isEqualTo(4);
        for (int i = 2; i < byQuarterSecond.length; i++) {
            assertThat((double) byQuarterSecond[i] / byQuarterSecond[i - 1]).isBetween(1.7, 2.3);
        }
        assertThat(deliver()).isEqualTo(100_000);
        assertThat(budget.nextDueMillis()).isEqualTo(QueueEntry.NEVER);
    }

    @ParameterizedTest
    @CsvSource({"0, 14", "5600, 1400", "14000, 3500", "60000, 3500"})
    void aRiseTakesAQuarterOfTheOutageWithinBounds(long outageMillis, long risingMillis) {
        beginProbes();
        now += outageMillis;

        assertThat(rise()).isEqualTo(risingMillis);
    }

    @Test
    void onlyAnInterruptedRiseKeepsItsPaceAfterAShortOutage() {
        beginProbes();
        now += 60_000;
        budget.rise(now);

        budget.beginOutage(now);
        assertThat(rise()).isEqualTo(3_500);

        budget.beginOutage(now);
        assertThat(rise()).isEqualTo(14);
    }

    @Test
    void probesResumeAtTheIntervalThatTheOutageHasReached() {
        beginProbes();
        now += 60_000;
        budget.rise(now);

        budget.probe(now);

        assertThat(deliver()).isZero();
        assertThat(budget.nextDueMillis()).isEqualTo(now + 3_000);
    }
}
