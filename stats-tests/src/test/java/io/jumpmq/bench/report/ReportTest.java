package io.jumpmq.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReportTest {
    /**
     * The results file of a benchmark run in which one workload failed once, and which was interrupted in its fourth
     * repetition.
     */
    private static final List<String> LINES = List.of(
            "# On a test machine.",
            "1\tOld\tSmall\tCPU=10.000 RATE=1000.000",
            "1\tNew\tSmall\tCPU=5.000 RATE=900.000",
            "1\tOld\tA & B\tCPU=100.000",
            "1\tNew\tA & B\tFAILED",
            "2\tNew\tSmall\tCPU=4.000 RATE=123456.000",
            "2\tOld\tSmall\tCPU=40.000 RATE=123456.000",
            "2\tNew\tA & B\tCPU=204.000",
            "2\tOld\tA & B\tCPU=200.000",
            "3\tOld\tSmall\tCPU=20.000 RATE=2000.000",
            "3\tNew\tSmall\tCPU=8.000 RATE=1600.000",
            "3\tOther\tSmall\tFAILED",
            "4\tOld\tSmall\tCPU=999.000 RATE=1.000");

    private final Table table = new Table(Results.parse(LINES), "Old", "New");

    @Test
    void numbersAreMediansWithThreeDigits() {
        assertThat(Numbers.median(List.of(9.0, 1.0, 2.0))).isEqualTo(2);
        assertThat(Numbers.median(List.of(9.0, 1.0, 2.0, 4.0))).isEqualTo(3);
        assertThat(List.of(123456.0, 12.345, 0.012345, 100.0).stream().map(Numbers::format))
                .containsExactly("123,000", "12.3", "0.0123", "100");
    }

    @Test
    void resultsAreWrittenAsTheyWereRead() {
        assertThat(table.results().lines()).isEqualTo(LINES);
    }

    @Test
    void aTableOfSizesHasOneLineForEachOperation() {
        Results results = Results.parse(List.of(
                "# On a test machine.",
                "1\tOld\t" + SizeTable.workload(60, "list") + "\tCPU=10.000",
                "1\tOld\t" + SizeTable.workload(60, "TLS: list") + "\tCPU=10.000",
                "1\tOld\t" + SizeTable.workload(60, "memory") + "\tRESIDENT=10.000",
                "1\tNew\t" + SizeTable.workload(60, "list") + "\tCPU=5.000",
                "1\tNew\t" + SizeTable.workload(60, "TLS: list") + "\tCPU=7.000",
                "1\tNew\t" + SizeTable.workload(60, "memory") + "\tRESIDENT=1.000",
                "1\tOld\t" + SizeTable.workload(6_000, "list") + "\tCPU=100.000",
                "1\tNew\t" + SizeTable.workload(6_000, "list") + "\tCPU=200.000",
                "1\tNew\t" + SizeTable.workload(6_000, "TLS: list") + "\tFAILED"));

        assertThat(new SizeTable(new Table(results, "Old", "New")).markdown()).isEqualTo("""
                Medians of 1 round. On a test machine.

                | Operation | 60 queues: Old | New | Ratio | 6,000 queues: Old | New | Ratio |
                |---|--:|--:|--:|--:|--:|--:|
                | list | 10 | 5 | 0.5 | 100 | 200 | 2 |
                | TLS: list | 10 | 7 | 0.7 |  |  |  |
                | memory | 10 | 1 | 0.1 |  |  |  |

                Ratios of CPU time: 3 in all, 1 at most 0.5, and 1 above 1.

                **Failed** in round 1 for New: 6,000 queues: TLS: list.
                """);
    }

    @Test
    void aTableComputesRatiosPerRoundAndNamesFailedRounds() {
        assertThat(table.markdown()).isEqualTo("""
                Medians of 3 rounds. On a test machine.

                | Workload | Figure | Old | New | Ratio |
                |---|---|--:|--:|--:|
                | Small | CPU, µs | 20 | 5 | 0.4 (0.1–0.5) |
                |  | per second | 2,000 | 1,600 | 0.9 (0.8–1) |
                | A & B | CPU, µs (1 round) | 200 | 204 | 1.02 |

                **Failed** in round 1 for New: A & B.
                """);
    }

    @Test
    void aTableShowsTimedOutMeasurementsAndCountsOfZeroWithoutARatio() {
        List<String> lines = List.of(
                "# On a test machine.",
                "1\tOld\tMany\tIMPORT=Infinity DECLARED_DOWN=0.000",
                "1\tNew\tMany\tIMPORT=5.000 FAILOVER=2.000 DECLARED_DOWN=0.000",
                "2\tOld\tMany\tIMPORT=Infinity DECLARED_DOWN=0.000",
                "2\tNew\tMany\tIMPORT=6.000 FAILOVER=3.000 DECLARED_DOWN=1.000",
                "3\tOld\tMany\tIMPORT=50.000 DECLARED_DOWN=0.000",
                "3\tNew\tMany\tIMPORT=7.000 FAILOVER=Infinity DECLARED_DOWN=0.000");
        Table many = new Table(Results.parse(lines), "Old", "New");

        assertThat(many.results().lines()).isEqualTo(lines);
        assertThat(many.rows()).isEmpty();
        assertThat(many.markdown()).endsWith("""
                | Many | import, s | over the limit | 6 |  |
                |  | failover, s | not measured | 3 (worst: over the limit) |  |
                |  | healthy nodes declared down | 0 | 0 (worst: 1) |  |
                """);
    }

    @Test
    void aRegressionDependsOnWhetherHigherOrLowerIsBetter() {
        assertThat(table.regressions()).containsExactly("10 % worse: Small: per second");
    }

    @Test
    void aRateOfZeroIsRefusedAsAResult() {
        assertThatThrownBy(() -> new Outcome(1, "New", "Small", Map.of(Figure.RATE, 0.0)))
                .hasMessageContaining("nothing was measured");
    }

    @Test
    void theChartHasABarForEachRow() {
        List<String> bars = Chart.svg(table.rows())
                .lines()
                .dropWhile(line -> !line.contains(">Small<"))
                .filter(line -> line.startsWith("<rect") || line.contains("&"))
                .toList();
        assertThat(bars).hasSize(4);
        assertThat(bars.get(0)).contains("class=\"ahead\" x=\"649\"", "width=\"66\"");
        assertThat(bars.get(1)).contains("class=\"behind\"");
        assertThat(bars.get(2)).contains(">A &amp; B<");
    }

    @Test
    void theJobChartHasABarForEachBrokerOnOneScale() {
        Results results = Results.parse(List.of(
                "# On a test machine.",
                "1\tOld\tA crash\tCPU=1.000 HEALTHY_P99=2000.000 LATE=3.000",
                "1\tNew\tA crash\tCPU=1.000 HEALTHY_P99=200.000 LATE=0.000",
                "1\tOld\tA flood\tHEALTHY_P99=9000.000 LATE=50.000",
                "1\tNew\tA flood\tFAILED"));

        assertThat(JobChart.svg(JobChart.groups(new Table(results, "Old", "New"))))
                .containsSubsequence(">A crash<", ">RabbitMQ<", "width=\"430\"", ">2,000 ms<", ">3 %<")
                .containsSubsequence(">JumpMQ<", "width=\"43\"", ">200 ms<", ">0 %<")
                .doesNotContain("A flood");
    }

    @Test
    void aLostMessageFailsItsRoundWhichKeepsItsFigures() {
        List<String> lines = List.of("# On a test machine.", "1\tOld\tJob\tLOST=0.000", "1\tNew\tJob\tLOST=2.000");
        Results results = Results.parse(lines);

        assertThat(results.lines()).isEqualTo(lines);
        assertThat(new Table(results, "Old", "New").markdown()).endsWith("""
                | Job | lost | 0 | 2 |  |

                **Failed** in round 1 for New: Job.
                """);
    }

    @Test
    void theThreadTableShowsHowASingleThreadLimitsScalingButNoLimitForThreadPools() {
        List<Outcome> outcomes = new ArrayList<>(table.results().outcomes());
        outcomes.addAll(ThreadTable.outcomes(
                1,
                "Fill",
                Map.of("jumpmq-loop-1", 3.0, "store", 1.0, "C2 Compiler", 1.0, "GC Thread#0", 2.0, "idle", 0.0)));
        outcomes.addAll(ThreadTable.outcomes(
                2, "Fill", Map.of("jumpmq-loop-1", 5.0, "jumpmq-loop-2", 5.9, "store", 3.0, "timer", 0.1)));

        assertThat(new ThreadTable(new Results("", outcomes)).markdown()).endsWith("""
                | Fill | event loops | 6.95 | 69.5 |  |  |
                |  | `store` | 2 | 20 | 5 | 500,000 |
                |  | collector | 1 | 10 |  |  |
                |  | JIT compilers | 0.5 |  |  |  |
                """);
        assertThat(new ThreadTable(table.results()).markdown()).isEmpty();
    }

    @Test
    void growthFromWarmUpCompactionOrABurstIsNotTakenForALeak() {
        assertThat(levelsOff(minute -> Math.min(minute, 20))).isTrue();
        assertThat(levelsOff(minute -> minute % 9)).isTrue();
        assertThat(levelsOff(minute -> minute > 55 ? 100 : 0)).isTrue();
    }

    @Test
    void aLeakIsDetectedAsGrowthThatDoesNotLevelOff() {
        assertThat(levelsOff(minute -> minute * 0.1)).isFalse();
        assertThat(levelsOff(minute -> minute * 0.1 + minute % 9)).isFalse();
        assertThat(levelsOff(minute -> Math.max(minute, 40))).isFalse();
    }

    private static boolean levelsOff(IntToDoubleFunction byMinute) {
        return Trend.of(IntStream.range(0, 60).mapToDouble(byMinute).boxed().toList())
                .levelsOff(1);
    }

    @Test
    void replacingOneSectionOfAPageKeepsTheOthers() {
        Page page = new Page("Prose\n<!--a-->old<!--/a-->\n<!--b-->kept<!--/b-->\n");
        assertThat(page.with("a", "new\n").text())
                .isEqualTo("Prose\n<!--a-->\n\nnew\n\n<!--/a-->\n<!--b-->kept<!--/b-->\n");
        assertThatThrownBy(() -> page.with("c", "")).hasMessageContaining("<!--c-->");
    }
}
