package io.jumpmq.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AmountsTest {
    @Test
    void onlyOneTakesTheSingular() {
        assertThat(Amounts.counted(0, "queue")).isEqualTo("0 queues");
        assertThat(Amounts.counted(1, "policy")).isEqualTo("1 policy");
        assertThat(Amounts.counted(2, "policy")).isEqualTo("2 policies");
        assertThat(Amounts.counted(2_000, "key")).isEqualTo("2,000 keys");
    }

    @Test
    void aSmallShareDoesNotLookLikeZero() {
        assertThat(Amounts.percent(0)).isEqualTo("0.0%");
        assertThat(Amounts.percent(0.0001)).isEqualTo("0.0100%");
        assertThat(Amounts.spacedPercent(0.125)).isEqualTo("12.5 %");
    }

    @Test
    void aDurationHasItsTwoLargestUnits() {
        assertThat(Amounts.duration(5_999)).isEqualTo("5 s");
        assertThat(Amounts.duration(65_000)).isEqualTo("1 min 5 s");
        assertThat(Amounts.duration(90_060_000)).isEqualTo("25 h 1 min");
    }
}
