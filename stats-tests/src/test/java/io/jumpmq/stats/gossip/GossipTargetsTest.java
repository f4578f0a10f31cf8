package io.jumpmq.stats.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.stats.gossip.Scenarios.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.LongToDoubleFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the gossip protocol's targets in docs/internals/gossip.md. A <i>member</i> here is a participant in the gossip, an
 * <i>item</i> is one broadcast, and a <i>burst</i> is 50 broadcasts within a second. Each number is the worst result
 * over several seeds, and is written to {@code target/gossip/}.
 */
@Tag("slow")
class GossipTargetsTest {
    private static final Path FOLDER = Path.of("target", "gossip");
    private static final Network USUAL = Network.tenRegions(0.01);
    private static final List<String> FIGURES = new ArrayList<>();
    private static final ConvergenceChart CHART = new ConvergenceChart();

    @AfterAll
    static void report() throws IOException {
        Files.createDirectories(FOLDER);
        Files.write(FOLDER.resolve("figures.txt"), FIGURES.stream().sorted().toList());
        Files.writeString(FOLDER.resolve("convergence.svg"), CHART.svg());
    }

    /**
     * Runs a measurement with each seed from 1 to {@code seeds}, asserts that no result exceeds the target, and returns
     * the largest.
     */
    private static double check(String what, double target, int seeds, LongToDoubleFunction measurement) {
        double worst = 0;
        for (long seed = 1; seed <= seeds; seed++) {
            double value = measurement.applyAsDouble(seed);
            assertThat(value).as("%s, seed %d", what, seed).isLessThanOrEqualTo(target);
            worst = Math.max(worst, value);
        }
        FIGURES.add(String.format(Locale.ROOT, "%s: %.2f (target %.1f, %d seeds)", what, worst, target, seeds));
        return worst;
    }

    private static double checkBurst(String what, double seconds, int seeds, int size, Network network) {
        List<Spread> runs = LongStream.rangeClosed(1, seeds)
                .mapToObj(seed -> Scenarios.bursts(1, size, network, seed))
                .toList();
        check(what + ", copies", 5, seeds, seed -> runs.get((int) seed - 1).copies());
        return check(
                what + ", seconds",
                seconds,
                seeds,
                seed -> runs.get((int) seed - 1).seconds());
    }

    private static void checkSize(int size, double seconds, int seeds) {
        CHART.add(
                size,
                checkBurst("burst at " + size, seconds, seeds, size, USUAL),
                check(
                        "one item at " + size + ", seconds",
                        1,
                        seeds,
                        seed -> Scenarios.single(size, USUAL, seed).seconds()));
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 14, 100})
    void aBurstReachesASmallCluster(int size) {
        checkSize(size, 1.5, 5);
    }

    @Tag("long")
    @ParameterizedTest
    @CsvSource({"1000, 1.5, 3", "5000, 2, 1"})
    void aBurstReachesALargeCluster(int size, double seconds, int seeds) {
        checkSize(size, seconds, seeds);
    }

    @Test
    void aBurstReachesAllMembersDespiteLatencyAndPacketLoss() {
        checkBadNetworks(100, 2);
    }

    @Test
    @Tag("long")
    void aBurstReachesAThousandMembersDespiteLatencyAndPacketLoss() {
        checkBadNetworks(1_000, 2);
    }

    private static void checkBadNetworks(int size, int seeds) {
        checkBurst("burst at " + size + ", all pairs 300 ms", 2.5, seeds, size, Network.allFarApart(0.01));
        checkBurst("burst at " + size + ", 30 % loss", 5, seeds, size, Network.tenRegions(0.3));
    }

    @Test
    void gossipStopsResendingWithinTwoSecondsAfterTenMinutesOfBroadcasts() {
        Spread spread = Scenarios.bursts(300, 14, USUAL, 1);

        check("ten minutes at 14, seconds until equal", 2, 1, seed -> spread.seconds());
        check("ten minutes at 14, seconds until the last payload", 2, 1, seed -> spread.quietSeconds());
    }

    @ParameterizedTest
    @CsvSource({"14, 8, 20", "100, 12, 3"})
    void aSmallClusterSendsLittleWhileIdleAndDetectsACrashInTime(int size, double seconds, int seeds) {
        check("idle at " + size + ", bytes a second", 1_000, 1, seed -> Scenarios.idleBytesPerSecond(size, seed));
        check("crash at " + size + ", seconds", seconds, seeds, seed -> Scenarios.crashSeconds(size, seed));
    }

    @Test
    @Tag("long")
    void aThousandMembersSendLittleWhileIdleAndDetectACrashInTime() {
        aSmallClusterSendsLittleWhileIdleAndDetectsACrashInTime(1_000, 18, 2);
    }

    @Test
    void noRunningMemberIsDeclaredDownDespitePacketLoss() {
        checkFalseDowns(20);
    }

    @Test
    @Tag("long")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void noRunningMemberIsDeclaredDownInTenThousandNodeHoursOfPacketLoss() {
        checkFalseDowns(10_000);
    }

    private static void checkFalseDowns(int nodeHours) {
        check("false downs in " + nodeHours + " node-hours", 0, 1, seed -> Scenarios.falseDowns(14, nodeHours, seed));
    }

    @ParameterizedTest
    @CsvSource({"14, 7, 5", "14, 1, 5", "100, 50, 1", "100, 1, 1"})
    void aPartitionHeals(int size, int cutOff, int seeds) {
        check(
                "partition of " + cutOff + " from " + size + ", seconds",
                3,
                seeds,
                seed -> Scenarios.healSeconds(size, cutOff, seed));
    }

    @Test
    @Tag("long")
    void aPartitionOfAThousandMembersHeals() {
        aPartitionHeals(1_000, 500, 1);
    }

    @Test
    void aPausedMemberCatchesUpAndDeclaresNoOtherDown() {
        check("pause at 14, seconds", 3, 5, seed -> Scenarios.resumeSeconds(14, seed));
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 30_000})
    void aRestartedMemberCatchesUp(int downMillis) {
        check(
                "restart at 14 after " + downMillis + " ms, seconds",
                3,
                5,
                seed -> Scenarios.restartSeconds(14, downMillis, seed));
    }

    @Test
    void theSameSeedGivesTheSameResult() {
        assertThat(Scenarios.bursts(1, 14, USUAL, 7))
                .isEqualTo(Scenarios.bursts(1, 14, USUAL, 7))
                .isNotEqualTo(Scenarios.bursts(1, 14, USUAL, 8));
    }
}
