package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the limit on how fast a leader reads and sends messages for followers that catch up. */
class CatchUpRateTest {
    @Test
    void aSenderThatObeysTheDelayKeepsToTheRate() {
        CatchUpRate rate = new CatchUpRate();
        rate.limit(2_000_000);
        long start = 1_000_000;
        long now = start;
        for (int chunk = 0; chunk < 200; chunk++) {
            now += rate.delayMillis(now);
            rate.sent(100_000, 0, 0, now);
        }
        assertThat(now - start).isBetween(9_800L, 10_000L);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a slow read, 256, 0, 8, 56",
        "a large message, 1024, 0, 8, 56",
        "a short queue, 32, 0, 8, 7",
        "a growing queue, 256, 64, 8, 28",
        "a queue that outgrows its copy, 256, 300, 8, 1",
        "a stall, 256, 0, 10000, 100"
    })
    void thePauseBeforeTheNextReadGrowsWithTheTimeThatTheLastOneTook(
            String what, long kibibytes, long growth, long readMillis, long pause) {
        CatchUpRate rate = new CatchUpRate();
        rate.limit(1_000_000_000);
        rate.sent(kibibytes << 10, growth << 10, readMillis * 1_000_000, 0);
        assertThat(rate.delayMillis(0)).isEqualTo(pause);
    }
}
