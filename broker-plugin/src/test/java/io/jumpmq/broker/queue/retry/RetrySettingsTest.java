package io.jumpmq.broker.queue.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When delayed retry is on, what that means for nacks, and the limits of the jitter. */
class RetrySettingsTest {
    private static RetrySettings settings(RetrySettings.Type type, long minMillis, boolean failsNacks) {
        return new RetrySettings(
                type, minMillis, 10_000, 2, false, failsNacks, 0, new Incidents(false, false, false, true));
    }

    @Test
    void retriesAreDelayedOnlyWithATypeAndAPositiveMinimum() {
        assertThat(settings(RetrySettings.Type.ALL, 1, false).isEnabled()).isTrue();
        assertThat(settings(RetrySettings.Type.ALL, 0, false).isEnabled()).isFalse();
        assertThat(settings(RetrySettings.Type.DISABLED, 1, false).isEnabled()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"ALL, false, false", "ALL, true, true", "DISABLED, false, true"})
    void underDelayedRetryANackCountsOnlyIfTheQueueSaysSo(RetrySettings.Type type, boolean failsNacks, boolean counts) {
        assertThat(settings(type, 1_000, failsNacks).countsNacks()).isEqualTo(counts);
    }

    @ParameterizedTest
    @CsvSource({"1000, 1250", "8000, 10000", "10000, 7500"})
    void theJitterLengthensADelayUnlessThatWouldExceedTheMaximum(long delayMillis, long expectedMillis) {
        assertThat(settings(RetrySettings.Type.ALL, 1_000, false).withJitter(delayMillis, 1))
                .isEqualTo(expectedMillis);
    }
}
