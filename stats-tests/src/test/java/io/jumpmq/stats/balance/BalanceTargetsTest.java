package io.jumpmq.stats.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures and checks the load balancing figures of docs/internals/balancing.md. Each is the worst result over several seeds, and
 * is written to {@code target/balance/}.
 */
class BalanceTargetsTest {
    private static final Path FOLDER = Path.of("target", "balance");
    private static final int SEEDS = Integer.getInteger("balance.seeds", 1);
    private static final int HALF_AN_HOUR = 1800;
    private static final Map<String, Double> FIGURES = new TreeMap<>();
    private static final BalanceChart CHART = new BalanceChart();

    @AfterAll
    static void report() throws IOException {
        StringBuilder text = new StringBuilder();
        FIGURES.forEach((what, value) -> text.append(String.format(Locale.ROOT, "%s: %.3f%n", what, value)));
        Files.createDirectories(FOLDER);
        Files.writeString(FOLDER.resolve("figures.txt"), text);
        Files.writeString(FOLDER.resolve("balance.svg"), CHART.svg());
    }

    private static void note(String what, double value) {
        FIGURES.merge(what, value, Math::max);
    }

    private static void check(String what, long seed, double value, double limit) {
        note(what, value);
        assertThat(value).as("%s, seed %d", what, seed).isLessThan(limit);
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"0.6,12", "0.8,12", "1.0,12", "1.2,12", "0.6,48", "0.8,48", "1.0,48", "1.2,48"})
    void theBusiestMembersLoadStaysWithinTenPercentOfTheBestPossible(double exponent, int members) {
        String name = "Zipf " + exponent + ", " + members + " members, ";
        for (long seed = 1; seed <= SEEDS; seed++) {
            BalanceSimulation simulation = new BalanceSimulation(members, seed);
            double[] excess = simulation.run(BucketShares.zipf(exponent, seed), HALF_AN_HOUR, 1000, 1);
            note(name + "at first", excess[0]);
            note(name + "after a minute", excess[60]);
            note(name + "% of keys moved", simulation.percentOfKeysMoved());
            check(
                    name + "peak from minute 10",
                    seed,
                    Arrays.stream(excess).skip(600).max().orElseThrow(),
                    1.1);
            if (seed == 1 && members == 12) {
                CHART.add("Zipf " + exponent, excess);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"12,1,0", "12,341,0", "48,1,0", "48,85,0", "12,1,600", "12,20,600", "48,1,600", "48,5,600"})
    void aMemberWithFiftyPercentExtraLoadIsRelievedWithinAMinute(int members, int buckets, int fromSecond) {
        String name = "1.5-fold in " + buckets + " buckets from second " + fromSecond + ", " + members + " members";
        for (long seed = 1; seed <= SEEDS; seed++) {
            BalanceSimulation simulation = new BalanceSimulation(members, seed);
            BucketShares even = BucketShares.zipf(0, seed);
            simulation.run(even, fromSecond, 1000, 1);
            BucketShares uneven = even.plus(0.5 / (members - 1.5), simulation.bucketsOfOneMember(buckets));
            double[] excess = simulation.run(uneven, 120, 1000, 1);
            assertThat(excess[0]).isGreaterThan(1.4);
            // A queue that starts with the uneven load has only a minute of samples. With 48 members, each estimated
            // load then has a standard error of 3 %, so the limit is higher.
            check(name + ", after a minute", seed, excess[60], fromSecond == 0 ? 1.2 : 1.1);
            if (seed == 1 && buckets == 20) {
                CHART.add("20 keys turn hot at 0 s", excess);
            }
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"12,1000", "48,1000", "12,10", "48,10"})
    void aBalancedQueueStopsMovingBuckets(int members, int perSecond) {
        String name = "Zipf 0.8, " + perSecond + " a second, " + members + " members, % of keys moved later";
        for (long seed = 1; seed <= SEEDS; seed++) {
            BalanceSimulation simulation = new BalanceSimulation(members, seed);
            BucketShares workload = BucketShares.zipf(0.8, seed);
            simulation.run(workload, HALF_AN_HOUR, perSecond, 1);
            double early = simulation.percentOfKeysMoved();
            simulation.run(workload, HALF_AN_HOUR, perSecond, 1);
            check(name, seed, simulation.percentOfKeysMoved() - early, 2);
        }
    }

    @ParameterizedTest
    @CsvSource({"12,1000,1", "48,1000,1", "12,10,1", "48,10,1", "12,1000,50", "48,1000,50"})
    void uniformKeysStayWhereTheyAre(int members, int perSecond, int burst) {
        String name = "uniform, " + perSecond + " a second in bursts of " + burst + ", " + members + " members";
        for (long seed = 1; seed <= SEEDS; seed++) {
            BalanceSimulation simulation = new BalanceSimulation(members, seed);
            simulation.run(BucketShares.zipf(0, seed), HALF_AN_HOUR, perSecond, burst);
            check(name + ", % of keys moved", seed, simulation.percentOfKeysMoved(), 0.5);
        }
    }
}
