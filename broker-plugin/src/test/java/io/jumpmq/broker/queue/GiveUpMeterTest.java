package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.stats.GiveUpMeter.REPORT_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stats.GiveUpMeter;
import io.jumpmq.broker.queue.stats.GiveUps;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the share of the messages that a queue gives up is large, and for how long that is reported. */
class GiveUpMeterTest {
    private static final long SAMPLE_MILLIS = 2_000;

    private final QueueCounters counters = new QueueCounters();
    private final GiveUpMeter meter = new GiveUpMeter(counters);
    private long now;

    private static void repeat(int times, Runnable event) {
        IntStream.range(0, times).forEach(unused -> event.run());
    }

    private GiveUps sample(int acknowledged, int rejected) {
        repeat(acknowledged, counters::countAcknowledgement);
        repeat(rejected, () -> counters.died(DeathReason.REJECTED));
        now += SAMPLE_MILLIS;
        meter.sample(now);
        return meter.recent(now);
    }

    @Test
    void aBurstIsReportedForTenMinutesWhateverCameBeforeAndFollows() {
        assertThat(sample(100_000, 50)).isNull();
        repeat(5, () -> counters.died(DeathReason.DELIVERY_LIMIT));
        GiveUps burst = sample(30, 95);
        assertThat(burst).isEqualTo(new GiveUps(now, now, 130, 95, 5, 0));

        while (now + SAMPLE_MILLIS < burst.lastMillis() + REPORT_MILLIS) {
            assertThat(sample(100, 1)).isEqualTo(burst);
        }
        assertThat(meter.recent(now + SAMPLE_MILLIS)).isNull();
        assertThat(sample(100, 1)).isNull();
        assertThat(sample(0, 10)).isEqualTo(new GiveUps(now, now, 10, 10, 0, 0));
    }

    @Test
    void aQuietQueueIsReportedFromItsTenthMessageAndThenWithEach() {
        for (int message = 1; message < 10; message++) {
            assertThat(sample(0, 1)).isNull();
            now += 2 * REPORT_MILLIS;
        }
        assertThat(sample(0, 1)).isEqualTo(new GiveUps(SAMPLE_MILLIS, now, 10, 10, 0, 0));
        now += REPORT_MILLIS;
        assertThat(sample(0, 0)).isNull();
        assertThat(sample(0, 1).messages()).isEqualTo(11);
    }

    @Test
    void burstsWithinTenMinutesAreOnePeriod() {
        sample(0, 10);
        sample(1_000, 0);
        assertThat(sample(0, 20)).isEqualTo(new GiveUps(SAMPLE_MILLIS, now, 1_030, 30, 0, 0));
    }

    @Test
    void expiredMessagesAndLengthLimitsDoNotCount() {
        repeat(100, () -> counters.died(DeathReason.EXPIRED));
        repeat(100, () -> counters.died(DeathReason.MAXLEN));
        repeat(200, counters::countDroppedFailure);
        assertThat(sample(0, 1)).isNull();
    }

    @Test
    void messagesThatNeedNoAcknowledgementAreConsumed() {
        repeat(20, () -> counters.countDelivery(true));
        repeat(20, () -> counters.countGet(true));
        assertThat(sample(0, 20)).isNull();
    }

    @Test
    void deadLettersThatAreDroppedLaterCountUntilTheQueueHasKeptAllForTenMinutes() {
        assertThat(sample(0, 10).dropped()).isZero();
        repeat(12, counters::countDroppedFailure);
        assertThat(sample(0, 0).dropped()).isEqualTo(10);

        long endMillis = now + REPORT_MILLIS;
        while (now + SAMPLE_MILLIS < endMillis) {
            assertThat(sample(0, 1).dropped()).isPositive();
        }
        assertThat(sample(0, 1)).isEqualTo(new GiveUps(now, now, 1, 1, 0, 0));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 10, 40, 1_000})
    void atAnyRateOneFailureInTenIsNoProblemAndFourInTenAre(int perSample) {
        Random random = new Random(perSample);
        for (int sent = 0; sent < 100_000; sent += perSample) {
            assertThat(randomSample(random, perSample, 0.1)).isNull();
        }
        for (int sent = 0; sent < 200; sent += perSample) {
            randomSample(random, perSample, 0.4);
        }
        assertThat(meter.recent(now)).isNotNull();
    }

    private GiveUps randomSample(Random random, int messages, double failing) {
        int rejected =
                (int) random.doubles(messages).filter(one -> one < failing).count();
        return sample(messages - rejected, rejected);
    }
}
