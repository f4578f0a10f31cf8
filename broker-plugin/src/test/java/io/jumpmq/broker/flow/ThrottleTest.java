package io.jumpmq.broker.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ThrottleTest {
    private static final int READ_BYTES = 128 << 10;

    private final Throttle throttle = new Throttle();

    @ParameterizedTest
    @ValueSource(ints = {1, 10, 100})
    void manyPublishersGetNoMoreThroughThanOne(int publishers) {
        long[] dueMillis = new long[publishers];
        int reads = 0;
        for (long now = 0; now < 10_000; now++) {
            for (int i = 0; i < publishers; i++) {
                if (dueMillis[i] <= now) {
                    dueMillis[i] = now + throttle.pauseMillis(READ_BYTES, now);
                    reads++;
                }
            }
        }
        assertThat(reads).isBetween(5_000, 5_000 + publishers);
    }

    @Test
    void manyThatPublishLittleHardlyPause() {
        for (int i = 0; i < 10_000; i++) {
            assertThat(throttle.pauseMillis(1_000, i / 10)).isEqualTo(2);
        }
    }

    @Test
    void aPauseIsBoundedAndLeavesNoDebt() {
        assertThat(throttle.pauseMillis(1L << 30, 0)).isEqualTo(200);
        assertThat(throttle.pauseMillis(1, 200)).isEqualTo(2);
    }
}
