package io.jumpmq.cluster.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteppedThread;
import org.junit.jupiter.api.Test;

class LeaderBackoffTest {

    private final SteppedThread thread = new SteppedThread();
    private final LeaderBackoff backoff = new LeaderBackoff(new Loop(0, thread));
    private int attempts;

    private void schedule(int queues) {
        for (int i = 0; i < queues; i++) {
            backoff.schedule(() -> attempts++, 0);
        }
    }

    @Test
    void theAttemptsOfThousandsOfQueuesAreSpreadOverASecond() {
        schedule(10_000);

        assertThat(thread.delaysMillis).filteredOn(millis -> millis < 100).hasSize(500);
        assertThat(thread.delaysMillis).allMatch(millis -> millis <= 1_000);
    }

    @Test
    void aFewQueuesRetryAtOnceWhenTheOthersHaveMadeTheirAttempts() {
        schedule(10_000);
        thread.timers.forEach(Runnable::run);
        thread.delaysMillis.clear();

        schedule(10);

        assertThat(attempts).isEqualTo(10_000);
        assertThat(thread.delaysMillis).containsOnly(2L);
    }
}
