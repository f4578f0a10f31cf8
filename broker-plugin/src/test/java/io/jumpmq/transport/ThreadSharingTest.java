package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ThreadSharingTest {
    private static final long MILLI = 1_000_000;

    private long now;
    private long busy;
    private final ThreadSharing sharing = new ThreadSharing(() -> busy, now);

    /**
     * Applies a load, in percent of one core, for the given time. Returns for how many milliseconds the loops shared a
     * thread.
     */
    private int sharedMillis(int millis, int percent) {
        int shared = 0;
        for (int i = 0; i < millis; i++) {
            now += MILLI;
            busy += MILLI * percent / 100;
            shared += sharing.isShared(now) ? 1 : 0;
        }
        return shared;
    }

    @Test
    void aBurstMovesLoopsToTheirOwnThreadsWithinATenthOfASecond() {
        assertThat(sharedMillis(1_020, 5)).isEqualTo(1_020);
        assertThat(sharedMillis(5_000, 100)).isLessThan(100);
    }

    @Test
    void loopsShareAThreadAgainAfterASecondOfLowLoad() {
        sharedMillis(50, 100);

        assertThat(sharedMillis(999, 10)).isZero();
        assertThat(sharedMillis(1_000, 10)).isEqualTo(1_000);
    }

    @Test
    void aLoadBetweenTheThresholdsKeepsTheCurrentMode() {
        assertThat(sharedMillis(5_000, 60)).isEqualTo(5_000);
        sharedMillis(50, 100);

        assertThat(sharedMillis(5_000, 60)).isZero();
    }
}
