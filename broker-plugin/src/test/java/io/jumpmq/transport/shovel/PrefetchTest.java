package io.jumpmq.transport.shovel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrefetchTest {
    private static final long SHARE_BYTES = 100_000;

    private final Prefetch prefetch = new Prefetch(20);

    /** Moves rounds of messages, each as many as the prefetch, and returns the prefetch after each round. */
    private List<Integer> rounds(int rounds, long messageBytes, long heldMillis) {
        List<Integer> counts = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            for (int i = 0; i < prefetch.count(); i++) {
                prefetch.received(messageBytes);
                prefetch.accepted(heldMillis);
            }
            prefetch.set(prefetch.wanted(SHARE_BYTES));
            counts.add(prefetch.count());
        }
        return counts;
    }

    @Test
    void itDoublesUpToTheShovelsLimit() {
        assertThat(rounds(6, 100, 0)).containsExactly(2, 4, 8, 16, 20, 20);
    }

    @Test
    void itStopsAtTheShareOfMemory() {
        assertThat(rounds(4, SHARE_BYTES / 6, 0)).containsExactly(2, 4, 6, 6);
    }

    @Test
    void itReturnsToOneWhileTheDestinationIsSlow() {
        rounds(5, 100, Prefetch.SLOW_MILLIS);
        assertThat(prefetch.count()).isEqualTo(20);
        assertThat(rounds(2, 100, Prefetch.SLOW_MILLIS + 1)).containsExactly(1, 1);
        assertThat(rounds(2, 100, 0)).containsExactly(2, 4);
    }

    @Test
    void itReturnsToOneWhenTheMessagesHaveGrown() {
        rounds(5, 100, 0);
        assertThat(rounds(3, SHARE_BYTES / 2, 0)).containsExactly(1, 2, 2);
    }

    @Test
    void theLargestSkippedMessageLimitsItUntilAllOfThemHaveComeAgain() {
        prefetch.skipped(SHARE_BYTES);
        prefetch.skipped(100);
        prefetch.skipped(100);
        assertThat(rounds(4, 100, 0)).containsExactly(1, 1, 2, 4);
    }
}
