package io.jumpmq.broker.heap;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.heap.HeapEstimate.Sample;
import org.junit.jupiter.api.Test;

/** When the heap is measured, and which level follows. Sizes are in percent of the heap. */
class HeapEstimateTest {
    private static final long PERCENT = 10 << 20;
    private static final int HOUR = 3_600;

    private final HeapEstimate estimate = new HeapEstimate(100 * PERCENT, 0);
    private long nowMillis;
    private int measurements;
    private HeapLevel level = HeapLevel.NORMAL;
    private HeapLevel highest = HeapLevel.NORMAL;

    private long objects = 1;
    private long typical;
    private long extra;
    private long garbage;
    private long burst;
    private long reserve;

    private void look(long afterMillis) {
        nowMillis += afterMillis;
        Sample now = new Sample(
                nowMillis,
                (objects + burst + garbage) * PERCENT,
                reserve * PERCENT,
                typical * PERCENT,
                extra * PERCENT);
        if (estimate.isDue(now)) {
            measurements++;
            now = new Sample(
                    nowMillis, (objects + burst) * PERCENT, reserve * PERCENT, typical * PERCENT, extra * PERCENT);
            estimate.measured(now);
        }
        level = estimate.usage(now).level();
        highest = level.isAtLeast(highest) ? level : highest;
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            look(1_000);
        }
    }

    /** Adds objects of their typical size, or removes some. */
    private void growTo(long percent) {
        while (objects != percent) {
            long step = Long.signum(percent - objects);
            objects += step;
            typical += step;
            look(10);
        }
    }

    @Test
    void theGrowthUntilTheHeapIsFullCountsNewObjectsButNoGarbage() {
        growTo(65);
        assertThat(level).isEqualTo(HeapLevel.HIGH);

        Sample withGarbage = new Sample(nowMillis, 95 * PERCENT, 0, (typical + 4) * PERCENT, 0);
        assertThat(estimate.growthUntil(HeapLevel.FULL, withGarbage) / (double) PERCENT)
                .isBetween(12.5, 13.5);
        assertThat(estimate.growthUntil(
                        HeapLevel.FULL, new Sample(nowMillis, 95 * PERCENT, 0, (typical + 30) * PERCENT, 0)))
                .isEqualTo(2 * PERCENT);
    }

    @Test
    void aRoomyHeapIsNeverMeasured() {
        growTo(40);
        garbage = 20;
        pass(HOUR);

        assertThat(measurements).isZero();
    }

    @Test
    void aFastLeakRaisesEachLevelOnTime() {
        growTo(64);
        assertThat(level).isEqualTo(HeapLevel.NORMAL);
        growTo(65);
        assertThat(level).isEqualTo(HeapLevel.HIGH);
        growTo(81);
        assertThat(level).isEqualTo(HeapLevel.HIGH);
        growTo(82);
        assertThat(level).isEqualTo(HeapLevel.FULL);
        growTo(91);
        assertThat(level).isEqualTo(HeapLevel.EXHAUSTED);
        assertThat(measurements).isEqualTo(3);
    }

    @Test
    void theReserveForAFailoverFillsTheHeapButNeverExhaustsIt() {
        growTo(15);
        while (reserve < 100) {
            reserve++;
            look(10);
            assertThat(level.isAtLeast(HeapLevel.FULL)).isEqualTo(objects + reserve >= 82);
        }
        growTo(90);
        pass(HOUR);
        assertThat(highest).isEqualTo(HeapLevel.FULL);

        growTo(91);
        assertThat(level).isEqualTo(HeapLevel.EXHAUSTED);
    }

    @Test
    void theLevelFallsAtOnceWhenTheReserveIsNoLongerNeeded() {
        reserve = 50;
        growTo(35);
        assertThat(level).isEqualTo(HeapLevel.FULL);

        reserve = 0;
        look(10);

        assertThat(level).isEqualTo(HeapLevel.NORMAL);
    }

    @Test
    void garbageRaisesNoLevelAndCausesFewMeasurements() {
        growTo(30);
        garbage = 65;
        pass(HOUR);

        assertThat(highest).isEqualTo(HeapLevel.NORMAL);
        assertThat(measurements).isBetween(1, 10);
    }

    @Test
    void aHeapThatStaysFullIsMeasuredLessAndLess() {
        growTo(82);
        pass(HOUR);
        measurements = 0;
        pass(HOUR);

        assertThat(level).isEqualTo(HeapLevel.FULL);
        assertThat(measurements).isEqualTo(2);
    }

    @Test
    void aBurstRaisesNoLevel() {
        growTo(55);
        burst = 31;
        pass(4);
        burst = 0;
        pass(60);

        assertThat(measurements).isPositive();
        assertThat(highest).isEqualTo(HeapLevel.NORMAL);
    }

    @Test
    void growthThatNoObjectsExplainCountsOnceItHasLasted() {
        objects = 85;
        pass(15);

        assertThat(level).isEqualTo(HeapLevel.FULL);
    }

    @Test
    void unusuallyLargeObjectsAreRefusedBeforeTheHeapRunsOut() {
        while (!level.isAtLeast(HeapLevel.FULL)) {
            objects += 4;
            typical++;
            // The collector's figure lags behind by up to a young generation.
            garbage = -(objects % 16);
            look(10);
        }

        assertThat(objects).isLessThanOrEqualTo(89);
    }

    @Test
    void theSizeOfEarlierObjectsTellsWhenToMeasure() {
        growTo(65);
        while (!level.isAtLeast(HeapLevel.FULL)) {
            objects += 4;
            typical++;
            // The collector's figure leads to one measurement, and then stays behind.
            garbage = objects == 69 ? 20 : 69 - objects;
            look(10);
        }

        assertThat(objects).isLessThanOrEqualTo(89);
    }

    @Test
    void largeArgumentsExplainGrowth() {
        objects = 85;
        extra = 84;
        look(10);

        assertThat(level).isEqualTo(HeapLevel.FULL);
    }

    @Test
    void aHeapThatIsAboutToRunOutRefusesWithoutAConfirmation() {
        estimate.measured(new Sample(0, 92 * PERCENT, 0, 0, 0));
        objects = 92;
        look(10);

        assertThat(level).isEqualTo(HeapLevel.FULL);
    }

    @Test
    void theMeasurementAtTheStartCountsAtOnce() {
        estimate.measuredAtStart(new Sample(0, 85 * PERCENT, 0, 0, 0));
        objects = 85;
        look(10);

        assertThat(level).isEqualTo(HeapLevel.FULL);
    }

    @Test
    void aNodeThatStartsWithAlmostNoHeapIsExhaustedAtOnce() {
        estimate.measuredAtStart(new Sample(0, 96 * PERCENT, 0, 0, 0));
        objects = 96;
        look(10);

        assertThat(level).isEqualTo(HeapLevel.EXHAUSTED);
    }

    @Test
    void deletionsLowerTheLevelAtOnceAndALeakRaisesItAgain() {
        growTo(82);
        growTo(81);
        assertThat(level).isEqualTo(HeapLevel.FULL);
        growTo(79);
        assertThat(level).isEqualTo(HeapLevel.HIGH);
        growTo(82);
        assertThat(level).isEqualTo(HeapLevel.FULL);
        growTo(20);
        assertThat(level).isEqualTo(HeapLevel.NORMAL);
    }

    @Test
    void deletingAFewLargeObjectsLowersTheLevelWithinSeconds() {
        typical = 2;
        objects = 86;
        pass(HOUR);
        assertThat(level).isEqualTo(HeapLevel.FULL);

        typical = 1;
        objects = 43;
        pass(5);

        assertThat(level).isEqualTo(HeapLevel.NORMAL);
    }
}
