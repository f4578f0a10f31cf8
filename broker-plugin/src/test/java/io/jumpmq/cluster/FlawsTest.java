package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.testing.ExpectedLog;
import java.util.EnumSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the simulation can fail: it detects each flaw within a few seeds from the given one. */
@ExpectedLog(ExpectedLog.SIMULATED_DISK_FAULT)
@Tag("slow")
class FlawsTest {
    private static final int SEEDS = 20;

    @ParameterizedTest
    @CsvSource({
        "UNFLUSHED_VOTE, 31",
        "UNFLUSHED_ENTRIES, 1",
        "OUT_OF_ORDER, 1",
        "FORGOTTEN_REQUESTS, 1",
        "STALE_READS, 1",
        "LOG_HEAD_MOVES_BACK, 1",
    })
    void theSimulationDetectsTheFlaw(Flaw flaw, long firstSeed) {
        assertThatThrownBy(() -> {
                    for (long seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
                        new RaftSimulation(seed, EnumSet.of(flaw)).run();
                    }
                })
                .isInstanceOf(AssertionError.class);
    }
}
