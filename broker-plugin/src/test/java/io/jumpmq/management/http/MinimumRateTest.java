package io.jumpmq.management.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MinimumRateTest {
    private static final long START = 5_000;

    private final MinimumRate pace = new MinimumRate(START);

    @Test
    void noBytesAreRequiredDuringTheGracePeriod() {
        assertThat(pace.isTooSlow(0, START + MinimumRate.GRACE_MILLIS)).isFalse();
        assertThat(pace.isTooSlow(0, START + MinimumRate.GRACE_MILLIS + 1)).isTrue();
    }

    @Test
    void oneByteASecondIsTooSlow() {
        assertThat(pace.isTooSlow(MinimumRate.GRACE_MILLIS / 1_000, START + MinimumRate.GRACE_MILLIS + 1))
                .isTrue();
    }

    @Test
    void aTransferAtTheMinimumRateNeverTimesOut() {
        for (long seconds = 0; seconds < 3_600; seconds++) {
            assertThat(pace.isTooSlow(seconds * 1_000 * MinimumRate.MIN_BYTES_PER_MILLI, START + seconds * 1_000))
                    .isFalse();
        }
    }
}
