package io.jumpmq.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeartbeatTest {
    @ParameterizedTest
    @ValueSource(longs = {1_000, 1_500, 2_000, 5_000, 60_000})
    void aHeartbeatIsDueBeforeTheIntervalEndsRegardlessOfTheTimeOfTheLastWrite(long intervalMillis) {
        for (long written = 0; written < 1_000; written++) {
            Heartbeat heartbeat = new Heartbeat(written);
            heartbeat.agree(0, intervalMillis);
            long lastTickInTime = (written + intervalMillis) / 1_000 * 1_000;

            assertThat(heartbeat.isDue(lastTickInTime))
                    .as("written to at %d ms", written)
                    .isTrue();
        }
    }
}
