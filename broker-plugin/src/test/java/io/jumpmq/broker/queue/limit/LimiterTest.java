package io.jumpmq.broker.queue.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A limiter never lets deliveries exceed their limits, and wastes little of what the limits allow. */
class LimiterTest {
    private final Limiter limiter = new Limiter();
    private final List<Long> deliveries = new ArrayList<>();
    private long now = 1_800_000_000_000L;

    @Test
    void withoutLimitsNothingWaits() {
        limiter.delivered(now);

        assertThat(limiter.nextMillis()).isLessThanOrEqualTo(now);
        assertThat(limiter.isFull(1_000_000)).isFalse();
        assertThat(limiter.isAtRate(now)).isFalse();
    }

    @Test
    void maxUnackedAllowsExactlyThatManyDeliveries() {
        limiter.adopt(new DeliveryLimits(null, 3));

        assertThat(limiter.isFull(2)).isFalse();
        assertThat(limiter.isFull(3)).isTrue();
    }

    @Test
    void theFirstDeliveryDoesNotWait() {
        limitTo("1/h");

        assertThat(limiter.nextMillis()).isLessThan(0);
    }

    @ParameterizedTest
    @CsvSource({"5/s, 5", "200/s, 200", "5000/s, 5000", "600/m, 10"})
    void aBacklogLeavesAtJustBelowTheRate(String rate, int perSecond) {
        limitTo(rate);

        deliverFor(10_000, 1);

        assertThat(mostInOneSecond()).isLessThanOrEqualTo(perSecond);
        assertThat(deliveries).hasSizeGreaterThanOrEqualTo(perSecond * 10 * 97 / 100);
    }

    @Test
    void aSlowRateLosesOnlyMillisecondsBetweenDeliveries() {
        limitTo("1/h");

        limiter.delivered(now);

        assertThat(limiter.nextMillis() - now).isBetween(3_600_001L, 3_600_020L);
    }

    @Test
    void aCoarseTimerDoesNotLowerTheRate() {
        limitTo("1000/s");

        deliverFor(5_000, 8);

        assertThat(deliveries).hasSizeBetween(4_850, 5_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 50, 99, 150, 60_000})
    void catchingUpAfterAGapNeverExceedsTheRate(int gapMillis) {
        limitTo("200/s");
        deliverFor(1_000, 1);

        now += gapMillis;
        deliverFor(2_000, 1);

        assertThat(mostInOneSecond()).isLessThanOrEqualTo(200);
    }

    @Test
    void anIdlePeriodSavesUpNoDeliveries() {
        limitTo("1000/s");
        limiter.delivered(now);

        now += 200;
        deliverFor(1, 1);

        assertThat(deliveries).hasSize(1);
    }

    @Test
    void aNewRateAppliesToTheCurrentWait() {
        limitTo("1/h");
        limiter.delivered(now);

        limitTo("10/s");
        assertThat(limiter.nextMillis() - now).isBetween(100L, 103L);

        limiter.adopt(DeliveryLimits.NONE);
        assertThat(limiter.nextMillis()).isLessThan(now);
    }

    @Test
    void deliveriesBeforeALimitDoNotCountAgainstIt() {
        limiter.delivered(now);

        limitTo("1/h");

        assertThat(limiter.nextMillis()).isLessThanOrEqualTo(now);
    }

    @Test
    void theRateCountsAsReachedOnlyWhileDeliveriesFollowIt() {
        limitTo("100/s");

        deliverFor(400, 1);
        assertThat(limiter.isAtRate(now)).isFalse();
        deliverFor(200, 1);
        assertThat(limiter.isAtRate(now)).isTrue();

        deliverFor(20_000, 1);
        assertThat(limiter.isAtRate(now + 200)).as("after a short gap").isTrue();
        assertThat(limiter.isAtRate(now + 1_000)).isFalse();
    }

    @Test
    void oneDeliveryDoesNotReachASlowRate() {
        limitTo("1/m");

        deliverFor(180_000, 1_000);
        assertThat(limiter.isAtRate(now)).isTrue();

        now += 3_600_000;
        limiter.delivered(now);
        assertThat(limiter.isAtRate(now)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"110, true", "150, false"})
    void theRateCountsAsReachedIfFourFifthsOfItAreUsed(int intervalMillis, boolean isReached) {
        limitTo("10/s");

        for (int i = 0; i < 100; i++) {
            now += intervalMillis;
            limiter.delivered(now);
        }

        assertThat(limiter.isAtRate(now)).isEqualTo(isReached);
    }

    private void limitTo(String rate) {
        limiter.adopt(new DeliveryLimits(Rate.parse(rate), DeliveryLimits.UNLIMITED));
    }

    /** Delivers whatever the limiter allows, on a timer with this period. */
    private void deliverFor(long millis, long timerMillis) {
        for (long end = now + millis; now < end; now += timerMillis) {
            for (int burst = 0; limiter.nextMillis() <= now; burst++) {
                if (burst == 100) {
                    throw new AssertionError("the limiter does not stop the deliveries");
                }
                limiter.delivered(now);
                deliveries.add(now);
            }
        }
    }

    private int mostInOneSecond() {
        int most = 0;
        int first = 0;
        for (int last = 0; last < deliveries.size(); last++) {
            while (deliveries.get(last) - deliveries.get(first) >= 1_000) {
                first++;
            }
            most = Math.max(most, last - first + 1);
        }
        return most;
    }
}
