package io.jumpmq.management.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskForecastTest {
    private static final long GB = 1_000_000_000;
    private static final long LIMIT = 50_000_000;

    private final DiskForecast forecast = new DiskForecast();
    private long nowMillis;
    private long freeBytes = 100 * GB;

    /** Samples every 5 s, and returns the last result. */
    private DiskForecast.Shortage use(long bytesPerSecond, int seconds) {
        DiskForecast.Shortage last = null;
        for (int i = 0; i < seconds / 5; i++) {
            nowMillis += 5_000;
            freeBytes -= 5 * bytesPerSecond;
            last = forecast.sample(nowMillis, freeBytes, LIMIT);
        }
        return last;
    }

    @Test
    void aFloodIsReportedAfterAMinuteWithTheTimeThatIsLeftAndEndsWithIt() {
        assertThat(use(GB / 10, 55)).isNull();
        assertThat(use(GB / 10, 45).millisLeft()).isBetween(890_000L, 900_000L);
        assertThat(use(0, 65)).isNull();
    }

    @Test
    void slowGrowthAndOneBurstAreNoShortage() {
        assertThat(use(GB / 100, 300)).isNull();
        assertThat(use(GB, 10)).isNull();
    }

    @Test
    void aDiskJustAboveItsLimitIsShortWithoutATrend() {
        freeBytes = 63_000_000;
        assertThat(use(0, 5)).isEqualTo(new DiskForecast.Shortage(freeBytes, LIMIT, null));
        assertThat(forecast.sample(nowMillis + 1, 2 * LIMIT, LIMIT)).isNull();
        assertThat(forecast.sample(nowMillis + 2, 22 * GB, 20 * GB))
                .as("above a large limit")
                .isNull();
    }
}
