package io.jumpmq.broker.queue.limit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The wait of a back-off, and the rate of deliveries after it. */
class BackOffTest {
    private long now = 1_800_000_000_000L;
    private final BackOff backOff = new BackOff(now + 1_000);

    @Test
    void aFurtherRequestLengthensTheWaitButNeverShortensIt() {
        assertThat(backOff.nextMillis()).isEqualTo(now + 1_000);

        backOff.extend(now + 5_000, now);
        backOff.extend(now + 2_000, now);

        assertThat(backOff.untilMillis()).isEqualTo(now + 5_000);
        assertThat(backOff.nextMillis()).isEqualTo(now + 5_000);
    }

    @Test
    void deliveriesBeginSlowlyAndAreUnrestrictedWithinSeconds() {
        awaitEnd();

        assertRisesQuickly();
    }

    @Test
    void anInterruptedRiseBeginsAgainJustBelowTheAcceptedRate() {
        interruptAfter(200, 2_000, 1);

        assertThat(firstRate()).isBetween(85.0, 99.0);
        assertThat(deliverFor(500)).as("deliveries in half a second").isBetween(42, 50);
    }

    @Test
    void refusedDeliveriesDoNotCountAsAccepted() {
        interruptAfter(200, 2_000, 100);

        assertThat(firstRate()).isBetween(42.0, 50.0);
    }

    @Test
    void aShortBurstCountsAsTheDeliveriesOfAWholeSecond() {
        interruptAfter(21, 100, 1);

        assertThat(firstRate()).isBetween(17.0, 20.0);
    }

    @Test
    void onlyTheLatestRiseIsMeasured() {
        interruptAfter(200, 2_000, 1);
        interruptAfter(21, 1_000, 1);

        assertThat(firstRate()).isBetween(17.0, 20.0);
    }

    @Test
    void eachInterruptionInARowDoublesTheRiseUpToItsMaximum() {
        for (long riseMillis : new long[] {7_500, 15_000, 30_000, 60_000, BackOff.MAX_RISE_MILLIS}) {
            interruptAfter(10, 1_000, 1);

            assertThat(isRestrictedAt(now + riseMillis - 100)).isTrue();
            assertThat(isRestrictedAt(now + riseMillis)).isFalse();
        }
    }

    @Test
    void aBackOffAfterACompleteRiseIsFollowedByAQuickRise() {
        interruptAfter(200, 2_000, 1);
        deliverFor(500);
        now += 7_000;

        backOff.extend(now + 1_000, now);
        awaitEnd();

        assertRisesQuickly();
    }

    @Test
    void aRiseInWhichAllDeliveriesWereRefusedIsFollowedByAQuickRise() {
        interruptAfter(3, 1_000, 3);

        assertRisesQuickly();
    }

    @Test
    void anOperatorEndsTheWaitAndTheSlowRise() {
        interruptAfter(200, 2_000, 1);
        deliverFor(500);
        backOff.extend(now + 60_000, now);

        backOff.end(now);

        assertThat(backOff.untilMillis()).isEqualTo(now);
        assertRisesQuickly();
    }

    @Test
    void deliveriesBeforeAnOperatorsEndAreNotMeasured() {
        awaitEnd();
        deliverFor(1_000);
        backOff.end(now);

        interruptAfter(11, 1_000, 1);

        assertThat(firstRate()).isBetween(8.0, 10.0);
    }

    private void awaitEnd() {
        now = backOff.untilMillis();
    }

    private void assertRisesQuickly() {
        assertThat(deliverFor(250)).isBetween(4, 8);
        assertThat(deliverFor(250)).isBetween(8, 16);
        assertThat(isRestrictedAt(now + 3_000)).isFalse();
    }

    /** Spreads deliveries over the beginning of a rise, lets workers refuse some, and waits for the next rise. */
    private void interruptAfter(int deliveries, long millis, int refused) {
        awaitEnd();
        for (int i = 0; i < deliveries; i++) {
            backOff.delivered(now + i * millis / deliveries);
        }
        now += millis;
        for (int i = 0; i < refused; i++) {
            backOff.extend(now + 1_000, now);
        }
        awaitEnd();
    }

    /** The deliveries a second that the wait after the first delivery amounts to. */
    private double firstRate() {
        backOff.delivered(now);
        return 1_000.0 / (backOff.nextMillis() - now);
    }

    /** Whether a delivery at this time affects when the next one may leave. */
    private boolean isRestrictedAt(long millis) {
        long before = backOff.nextMillis();
        backOff.delivered(millis);
        return backOff.nextMillis() != before;
    }

    /** Delivers whatever the back-off allows, and returns the number of deliveries. */
    private int deliverFor(long millis) {
        int count = 0;
        for (long end = now + millis; now < end; now++) {
            for (; backOff.nextMillis() <= now && count < 10_000; count++) {
                backOff.delivered(now);
            }
        }
        return count;
    }
}
