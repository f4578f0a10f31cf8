package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RoundTest {
    private final Round round = new Round();

    private boolean continuesAfter(boolean foundInput, long nowNanos) {
        round.polled(foundInput, nowNanos);
        return round.continues();
    }

    @Test
    void outputBatchingEndsWithTheFirstPollThatFindsNoInput() {
        assertThat(continuesAfter(true, 0)).isTrue();
        assertThat(continuesAfter(false, 0)).isFalse();
    }

    @Test
    void outputBatchingEndsAfterAFewPollsUnderConstantInput() {
        for (int poll = 1; poll <= 2 * Round.MAX_POLLS; poll++) {
            assertThat(continuesAfter(true, 0)).isEqualTo(poll % Round.MAX_POLLS != 0);
        }
    }

    @Test
    void outputBatchingEndsSoonerIfPollsTakeLong() {
        assertThat(continuesAfter(true, Round.MAX_NANOS)).isTrue();
        assertThat(continuesAfter(true, 2 * Round.MAX_NANOS)).isFalse();
    }
}
