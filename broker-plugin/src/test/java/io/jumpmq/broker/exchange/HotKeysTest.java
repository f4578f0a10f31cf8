package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the sampling that finds a ring's most frequent keys, which all event loops feed. */
class HotKeysTest {
    @Test
    void aLoopSamplesWithoutTheSharedLockAndAReaderSeesEverySample() throws Exception {
        SharedHotKeys shared = new SharedHotKeys();
        HotKeys keys = shared.current();
        byte[] key = {1};
        synchronized (keys) {
            CompletableFuture.runAsync(() -> shared.see(key, 0)).get(1, TimeUnit.MINUTES);
        }
        for (int i = 0; i < 100; i++) {
            shared.see(key, 0);
        }

        assertThat(keys.sampled()).as("one full buffer").isEqualTo(64);
        assertThat(shared.current().sampled()).isEqualTo(101);
    }

    @Test
    void aKeyThatGetsHotLateIsFoundAmongKeysThatNeverRepeat() {
        HotKeys keys = new HotKeys();
        for (int i = 0; i < 60_000; i++) {
            boolean isHot = i >= 30_000 && i % 25 == 0;
            keys.see((isHot ? "hot" : "key-" + i).getBytes(UTF_8), 0);
        }
        assertThat(keys.atLeast(0)).singleElement().satisfies(hot -> {
            assertThat(new String(hot.key(), UTF_8)).isEqualTo("hot");
            assertThat(hot.share()).isBetween(0.019, 0.02);
        });
    }
}
