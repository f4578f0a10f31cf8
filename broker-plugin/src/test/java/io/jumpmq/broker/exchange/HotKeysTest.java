package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    /** Samples this many messages in each tick. Every second one has the hot key, if there is one. */
    private static void route(SharedHotKeys shared, int seconds, int samplesPerTick, boolean hasHotKey) {
        for (int tick = 0; tick < seconds / SharedHotKeys.TICK_SECONDS; tick++) {
            for (int i = 0; i < samplesPerTick; i++) {
                String key = hasHotKey && i % 2 == 0 ? "hot" : "key-" + (tick * samplesPerTick + i) % 5_000;
                shared.see(key.getBytes(UTF_8), 0);
            }
            shared.age();
        }
    }

    @ParameterizedTest
    @CsvSource({"150, 150", "150, 30", "10000, 30", "30, 1000"})
    void aKeyThatHasHadHalfOfTheTrafficForNinetySecondsIsHotUntilOtherTrafficReplacesIt(int earlier, int later) {
        SharedHotKeys shared = new SharedHotKeys();
        route(shared, 300, earlier, false);

        route(shared, 90, later, true);
        assertThat(shared.current().atLeast(0.3)).hasSize(1);
        route(shared, 3_600, 0, false);
        assertThat(shared.current().atLeast(0.3)).hasSize(1);

        route(shared, 300, later, false);
        assertThat(shared.current().atLeast(0.02)).isEmpty();
    }

    @Test
    void theWeightOfANodesSampleHalvesInAMinuteButNeverVanishes() {
        SharedHotKeys shared = new SharedHotKeys();
        shared.countAndWant();
        assertThat(shared.recentMessages()).isOne();

        route(shared, 60, 0, false);
        assertThat(shared.recentMessages()).isCloseTo(0.5, within(0.001));
        route(shared, 100_000, 0, false);
        assertThat(shared.recentMessages()).isBetween(1e-12, 1e-6);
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
