package io.jumpmq.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PollingTest {
    private final AtomicInteger polls = new AtomicInteger();

    @Test
    void pollsUntilTheConditionHolds() throws InterruptedException {
        assertThat(new Polling(0, Polling.NO_TIMEOUT).until(() -> polls.incrementAndGet() == 3))
                .isTrue();
        assertThat(polls).hasValue(3);
    }

    @Test
    void aTimeoutOfZeroStillTestsTheConditionOnce() throws InterruptedException {
        assertThat(new Polling(0, 0).until(() -> true)).isTrue();
        assertThat(new Polling(0, 0).until(() -> polls.incrementAndGet() == 2)).isFalse();
        assertThat(polls).hasValue(1);
    }
}
