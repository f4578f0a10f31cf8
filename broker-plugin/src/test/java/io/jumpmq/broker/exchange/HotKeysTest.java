package io.jumpmq.broker.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HotKeysTest {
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
