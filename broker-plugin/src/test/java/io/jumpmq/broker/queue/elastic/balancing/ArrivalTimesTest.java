package io.jumpmq.broker.queue.elastic.balancing;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stats.Verdict.Age;
import org.junit.jupiter.api.Test;

/**
 * Tests the estimate of when a queued message arrived, which is made from samples and not from a time in each message.
 */
class ArrivalTimesTest {
    @Test
    void theFirstPublishedMessageNeverCountsAsRecovered() {
        ArrivalTimes times = new ArrivalTimes();
        times.start(0);
        for (int second = 0; second < 2_000; second++) {
            times.note(second, second * 1_000L);
        }
        assertThat(times.age(0, 2_000_000)).isEqualTo(new Age(2_000_000, false));
    }

    @Test
    void aMessagesAgeIsOverestimatedByAtMostATenthEvenAfterHours() {
        ArrivalTimes times = new ArrivalTimes();
        int seconds = 20_000;
        for (int second = 0; second < seconds; second++) {
            times.note(second, second * 1_000L);
        }
        for (int second = 0; second < seconds; second += 37) {
            long age = (seconds - second) * 1_000L;
            assertThat(times.ageMillis(second, seconds * 1_000L)).isBetween(age, age + age / 10);
        }
    }
}
