package io.jumpmq.management.api.problems;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SamplePaceTest {
    private long nowMillis = 1_000;
    private long cpuMillis = 7_000;
    private final SamplePace pace = new SamplePace(() -> nowMillis, () -> cpuMillis * 1_000_000);

    private boolean samplesAt(long millis) {
        nowMillis = millis;
        AtomicBoolean hasSampled = new AtomicBoolean();
        pace.runIfDue(() -> hasSampled.compareAndSet(false, true));
        return hasSampled.get();
    }

    @ParameterizedTest
    @CsvSource({
        "50, 30, true, 8000",
        "50, 3000, false, 5000",
        "400, 3000, false, 40000",
        "5000, 0, true, 60000",
        "5000, 3000, false, 60000"
    })
    void theWaitForASilentNodeDoesNotDelayTheNextSample(
            long computedMillis, long waitedMillis, boolean haveAllAnswered, long pauseMillis) {
        long startMillis = nowMillis;
        pace.runIfDue(() -> {
            cpuMillis += computedMillis;
            nowMillis += computedMillis + waitedMillis;
            return haveAllAnswered;
        });

        assertThat(samplesAt(startMillis + pauseMillis - 1)).isFalse();
        assertThat(samplesAt(startMillis + pauseMillis)).isTrue();
    }
}
