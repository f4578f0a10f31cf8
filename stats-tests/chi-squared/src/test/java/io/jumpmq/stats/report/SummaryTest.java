package io.jumpmq.stats.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SummaryTest {
    private static final double[] QUARTERS = {0.25, 0.25, 0.25, 0.25};

    @Test
    void oneFailedTestFailsThePageAndIsNamedInTheTable() {
        UniformityResults report =
                new UniformityResults("r", "").with(new UniformityResults.Cases(702, 3.5e-12, 4.3e-10));
        Summary.Row passed = new Summary.Row("aBiasOf21BitsIsDetected", true, List.of());
        Summary summary = new Summary(List.of(new Summary.Row("keysSpreadEvenly", false, List.of(report)), passed));

        assertThat(summary.table().lines().map(line -> line.replaceAll("  +", "|")))
                .containsExactly(
                        "test|cases|smallest p|bound|result",
                        "a bias of 21 bits is detected|PASS",
                        "keys spread evenly|702|3.5e-12|4.3e-10|FAIL");
        assertThat(summary.page()).contains("suite: FAIL</title>");
        assertThat(new Summary(List.of(passed)).page()).contains("suite: PASS</title>");
    }

    @Test
    void onlyACountBeyondItsBandIsMarked() {
        // The standard deviation is 86.6, so the band reaches 285 to each side.
        Chart chart = Chart.shares("", new long[] {10_290, 9_720, 10_000, 9_990}, QUARTERS);

        assertThat(chart.counts()).map(Chart.Count::isWithinBand).containsExactly(false, true, true, true);
        assertThat(chart.html()).containsOnlyOnce("class='outside'");
    }

    @Test
    void theHistogramHasTenBinsAndTheLastIncludesOne() {
        double[] pValues =
                IntStream.rangeClosed(0, 20).mapToDouble(i -> i / 20.0).toArray();

        assertThat(Chart.histogram("", pValues).counts())
                .map(Chart.Count::observed)
                .containsExactly(2L, 2L, 2L, 2L, 2L, 2L, 2L, 2L, 2L, 3L);
    }
}
