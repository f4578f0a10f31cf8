package io.jumpmq.broker.queue.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How many deliveries a queue allows during an outage and after it. */
class OutageThrottleTest implements OutageGate {
    private static final long START = 1_000_000;

    private final OutageThrottle throttle = new OutageThrottle(this);
    private boolean isPaused;
    private boolean prefersNewest;

    @Override
    public void setPausedForOutage(boolean on) {
        isPaused = on;
    }

    @Override
    public void setPrefersNewest(boolean on) {
        prefersNewest = on;
    }

    /** Delivers as many messages as are allowed, up to 100,000. */
    private int deliver() {
        int count = 0;
        for (; !isPaused && count < 100_000; count++) {
            throttle.delivered();
        }
        return count;
    }

    /** Takes all steps of a recovery that begins now, and returns its duration. */
    private long recover(long nowMillis) {
        throttle.beginRecovery(nowMillis);
        long endMillis = nowMillis;
        for (int i = 0; i < 100 && throttle.isRecovering(); i++) {
            endMillis = throttle.nextStepMillis();
            assertThat(throttle.step(endMillis)).isFalse();
        }
        return endMillis - nowMillis;
    }

    @Test
    void anOutageAllowsItsUntriedKeysAndThenNothingUntilTheFirstProbe() {
        throttle.beginProbes(3, START);
        assertThat(prefersNewest).isFalse();
        assertThat(deliver()).isEqualTo(3);

        assertThat(throttle.step(START + 249)).isFalse();
        assertThat(deliver()).isZero();

        assertThat(throttle.step(START + 250)).isFalse();
        assertThat(prefersNewest).isTrue();
        assertThat(deliver()).isOne();
        assertThat(prefersNewest).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"250, 250", "6000, 1000", "30000, 5000", "600000, 5000"})
    void theTimeBetweenProbesIsASixthOfTheOutageWithinBounds(long ageMillis, long intervalMillis) {
        throttle.beginProbes(0, START);
        throttle.step(START + ageMillis);

        deliver();

        assertThat(throttle.nextStepMillis()).isEqualTo(START + ageMillis + intervalMillis);
    }

    @Test
    void aFailedKeyGetsTheProbeThatNoUntriedKeyHasTaken() {
        throttle.beginProbes(0, START);
        throttle.step(START + 6_000);
        assertThat(throttle.nextStepMillis()).isEqualTo(START + 6_250);

        assertThat(throttle.step(START + 6_250)).isTrue();

        assertThat(deliver()).isOne();
        assertThat(throttle.nextStepMillis()).isEqualTo(START + 7_000);
    }

    @Test
    void anOperatorsRetryAddsOneDeliveryToALimitButStartsNone() {
        throttle.allowOne();
        throttle.delivered();
        assertThat(isPaused).isFalse();

        throttle.beginProbes(0, START);
        throttle.allowOne();
        assertThat(deliver()).isOne();
    }

    @Test
    void aRecoveryDoublesTheLimitAtEachStepAndThenLiftsIt() {
        throttle.beginProbes(0, START);
        throttle.beginRecovery(START + 60_000);

        for (int allowed = 4; allowed <= 32_768; allowed *= 2) {
            assertThat(deliver()).isEqualTo(allowed);
            throttle.step(throttle.nextStepMillis());
        }

        assertThat(isPaused).isFalse();
        assertThat(throttle.isRecovering()).isFalse();
        assertThat(throttle.nextStepMillis()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void oldAndNewMessagesTakeTurnsDuringARecovery() {
        throttle.beginProbes(0, START);
        throttle.beginRecovery(START);

        List<Boolean> newest = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            newest.add(prefersNewest);
            throttle.delivered();
        }

        assertThat(newest).containsExactly(false, true, false, true);
    }

    @ParameterizedTest
    @CsvSource({"0, 14", "5600, 1400", "14000, 3500", "600000, 3500"})
    void aRecoveryTakesAQuarterOfTheOutageWithinBounds(long outageMillis, long recoveryMillis) {
        throttle.beginProbes(0, START);

        assertThat(recover(START + outageMillis)).isEqualTo(recoveryMillis);
    }

    @Test
    void onlyAnInterruptedRecoveryKeepsItsPaceAfterAShortOutage() {
        throttle.beginProbes(0, START);
        throttle.beginRecovery(START + 60_000);

        throttle.beginProbes(0, START + 60_100);
        assertThat(recover(START + 60_100)).isEqualTo(3_500);

        throttle.beginProbes(0, START + 70_000);
        assertThat(recover(START + 70_000)).isEqualTo(14);
    }

    @Test
    void probesResumeAtTheirEarlierInterval() {
        throttle.beginProbes(0, START);
        throttle.step(START + 6_000);
        throttle.beginRecovery(START + 8_000);

        throttle.resumeProbes(START + 8_100);

        assertThat(deliver()).isZero();
        assertThat(throttle.nextStepMillis()).isEqualTo(START + 9_100);
    }
}
