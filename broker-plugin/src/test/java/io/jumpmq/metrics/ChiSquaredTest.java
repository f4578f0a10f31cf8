package io.jumpmq.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChiSquaredTest {
    /**
     * The p-value comes from the incomplete gamma function, which uses a series for a small statistic and a continued
     * fraction for a large one. The two cases cover both.
     */
    @ParameterizedTest
    @CsvSource({"5, 0.5", "30, 18"})
    void thePValueForTwoDegreesOfFreedomMatchesItsClosedForm(int deviation, double statistic) {
        ChiSquared fit = ChiSquared.of(new long[] {100 + deviation, 100 - deviation, 200}, new int[] {1, 1, 2});

        assertThat(fit.statistic()).isEqualTo(statistic);
        assertThat(fit.pValue()).isCloseTo(Math.exp(-statistic / 2), withinPercentage(1e-9));
    }
}
