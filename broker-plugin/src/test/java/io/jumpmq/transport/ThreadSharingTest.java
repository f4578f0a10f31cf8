package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ThreadSharingTest {
    private static final long MILLI = 1_000_000;

    private long now;
    private long busy;
    private final ThreadSharing sharing = new ThreadSharing(() -> busy, now);

    /** For how many of these milliseconds loops share a thread that have work for so many percent of a processor. */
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
    void aBurstSpreadsWithinATenthOfASecond() {
        assertThat(sharedMillis(1_020, 5)).isEqualTo(1_020);
        assertThat(sharedMillis(5_000, 100)).isLessThan(100);
    }

    @Test
    void theyComeTogetherAfterASecondOfCalm() {
        sharedMillis(50, 100);

        assertThat(sharedMillis(999, 10)).isZero();
        assertThat(sharedMillis(1_000, 10)).isEqualTo(1_000);
    }

    @Test
    void aMiddlingLoadStaysWhereItIs() {
        assertThat(sharedMillis(5_000, 60)).isEqualTo(5_000);
        sharedMillis(50, 100);

        assertThat(sharedMillis(5_000, 60)).isZero();
    }
}
