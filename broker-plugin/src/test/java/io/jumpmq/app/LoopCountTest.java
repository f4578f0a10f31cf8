package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoopCountTest {
    @ParameterizedTest
    @CsvSource({"64, 1024, 8", "64, 1011, 8", "64, 16384, 64", "4, 1024, 4", "64, 64, 2", "1, 1024, 1"})
    void theHeapLimitsTheDefaultNumberOfLoops(int cores, long heapMegabytes, int loops) {
        assertThat(LoopCount.of(cores, heapMegabytes << 20)).isEqualTo(loops);
    }
}
