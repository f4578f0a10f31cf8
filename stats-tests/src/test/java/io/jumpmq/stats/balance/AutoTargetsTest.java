package io.jumpmq.stats.balance;

import static io.jumpmq.stats.balance.Scenario.EVEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.stats.simulation.TimeChart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that {@code x-balance=auto} meets its latency and bucket movement targets, and produces the numbers in
 * docs/internals/balancing.md. Each number is the worst result over several seeds, and is written to {@code target/balance/}.
 */
@Tag("slow")
class AutoTargetsTest {
    private static final Path FOLDER = Path.of("target", "balance");

    /** The first seed to test. The balancer was tuned on seeds below 100. */
    private static final long FIRST_SEED = 101;

    private static final int SEEDS = Integer.getInteger("balance.seeds", 1);
    private static final int SETTLED = 120;
    private static final int END = 300;
    private static final double ANY = Double.POSITIVE_INFINITY;
    private static final Map<String, String> FIGURES = new TreeMap<>();

    /**
     * A scenario with its targets: the maximum p99 latency in seconds, the maximum percentage of buckets moved, and the
     * minimum utilisation of the consumers.
     */
    @SuppressWarnings("ImmutableEnumChecker") // A scenario is immutable.
    enum Case {
        ZIPF_08(EVEN.withZipf(0.8), 2, ANY, 0),
        ZIPF_10(EVEN.withZipf(1.0), 2, ANY, 0),
        SLOW(EVEN.withTwoSlowConsumers(), 2, ANY, 0),
        SLOW_AND_ZIPF_08(EVEN.withZipf(0.8).withTwoSlowConsumers(), 2, ANY, 0),
        SLOW_AND_ZIPF_10(EVEN.withZipf(1.0).withTwoSlowConsumers(), 2, ANY, 0),
        COSTLY(EVEN.withCostlyBuckets(), 3, 50, 0),
        HALF_LOADED(EVEN.withLoad(0.5), ANY, 0, 0),
        HALF_LOADED_ZIPF_08(EVEN.withZipf(0.8).withLoad(0.5), ANY, 0, 0),
        OVERLOADED(EVEN.withLoad(1.3), ANY, 20, 0.95),
        OVERLOADED_ZIPF_08(EVEN.withZipf(0.8).withLoad(1.3), ANY, 20, 0.95);

        private final Scenario scenario;
        private final double maxP99;
        private final double maxMoved;
        private final double minUtilisation;

        Case(Scenario scenario, double maxP99, double maxMoved, double minUtilisation) {
            this.scenario = scenario;
            this.maxP99 = maxP99;
            this.maxMoved = maxMoved;
            this.minUtilisation = minUtilisation;
        }
    }

    @AfterAll
    static void report() throws IOException {
        write("auto.txt", String.join("", FIGURES.values()));
    }

    private static void write(String name, String text) throws IOException {
        Files.createDirectories(FOLDER);
        Files.writeString(FOLDER.resolve(name), text);
    }

    private static void check(Case row, int prefetch) {
        String name = String.format(Locale.ROOT, "%s, prefetch %3d", row, prefetch);
        double p99 = 0;
        double moved = 0;
        double utilisation = 1;
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            BalanceFleet fleet = new BalanceFleet(row.scenario, Balance.AUTO, prefetch, seed).runUntil(END);
            p99 = Math.max(p99, fleet.p99(SETTLED, END));
            moved = Math.max(moved, fleet.percentOfBucketsMoved());
            utilisation = Math.min(utilisation, fleet.utilisation());
            String figures = String.format(
                    Locale.ROOT, "%s: p99 %.2f s, %.1f %% moved, utilisation %.3f%n", name, p99, moved, utilisation);
            FIGURES.put(name, figures);
            assertThat(p99 <= row.maxP99 && moved <= row.maxMoved && utilisation >= row.minUtilisation)
                    .as("seed %d, %s", seed, figures)
                    .isTrue();
        }
    }

    @Test
    void balancingMeetsItsTargetsWithHotKeysAndSlowConsumersTogether() {
        check(Case.SLOW_AND_ZIPF_10, 250);
    }

    @Test
    void balancingMeetsItsTargetsWhenSomeBucketsHaveExpensiveMessages() {
        check(Case.COSTLY, 20);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("sweep")
    void everyCaseMeetsItsTargetWithEveryPrefetch(Case row) {
        IntStream.of(1, 20, 250).forEach(prefetch -> check(row, prefetch));
    }

    @Test
    void autoBalancingHasLowerLatencyThanAFixedAssignment() throws IOException {
        Map<Case, String> labels =
                Map.of(Case.ZIPF_10, "Zipf 1.0", Case.SLOW, "Two slow consumers", Case.COSTLY, "Costly keys");
        TimeChart chart = new TimeChart(
                "p99 latency with x-balance=keys (dashed) and auto (solid)", TimeChart.Axis.LATENCY, END, 10);
        new TreeMap<>(labels).forEach((row, label) -> {
            BalanceFleet fixed = new BalanceFleet(row.scenario, Balance.KEYS, 20, FIRST_SEED).runUntil(END);
            BalanceFleet auto = new BalanceFleet(row.scenario, Balance.AUTO, 20, FIRST_SEED).runUntil(END);
            assertThat(fixed.p99(SETTLED, END)).as(label).isGreaterThan(auto.p99(SETTLED, END));
            chart.label(label)
                    .dashed(second -> fixed.p99(second - 10, second))
                    .solid(second -> auto.p99(second - 10, second));
        });
        write("auto.svg", TimeChart.svg(chart));
    }
}
