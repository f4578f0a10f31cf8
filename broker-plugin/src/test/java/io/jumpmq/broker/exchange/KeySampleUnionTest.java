package io.jumpmq.broker.exchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the merging of two nodes' samples of a ring's distinct keys. */
class KeySampleUnionTest {
    private static KeySample.Snapshot sampleOf(long first, long last) {
        KeySample sample = new KeySample();
        LongStream.rangeClosed(first, last).forEach(sample::see);
        return sample.snapshot();
    }

    @Test
    void aKeyThatBothNodesSawCountsOnce() {
        assertThat(sampleOf(1, 100).union(sampleOf(51, 150)).distinct()).isEqualTo(150);
    }

    @Test
    void theUnionOfACompleteAndAPartialSampleEstimatesTheDistinctKeys() {
        KeySample.Snapshot complete = sampleOf(1, 10_000);
        KeySample.Snapshot partial = sampleOf(10_001, 200_000);
        assertThat(complete.union(partial).distinct()).isCloseTo(200_000, withinPercentage(5));
        assertThat(partial.union(complete).distinct()).isCloseTo(200_000, withinPercentage(5));
    }

    @Test
    void aUnionIsNoLargerThanOneSample() {
        KeySample.Snapshot union = sampleOf(1, 15_000).union(sampleOf(15_001, 30_000));
        assertThat(union.hashes().length).isLessThanOrEqualTo(KeySample.MAX_KEYS);
        assertThat(union.distinct()).isCloseTo(30_000, withinPercentage(5));
    }
}
