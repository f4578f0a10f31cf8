package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CatchUpRateTest {
    @Test
    void aSenderThatObeysTheDelayKeepsToTheRate() {
        CatchUpRate rate = new CatchUpRate();
        rate.limit(2_000_000);
        long start = 1_000_000;
        long now = start;
        for (int chunk = 0; chunk < 200; chunk++) {
            now += rate.delayMillis(now);
            rate.sent(100_000, now);
        }
        assertThat(now - start).isBetween(9_800L, 10_000L);
    }
}
