package io.jumpmq.management.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProblemHistoryTest {
    private static final long MINUTE = 60_000;

    private final ProblemHistory history = new ProblemHistory();

    private static Map<String, Object> row(String name, ProblemKind kind, boolean isAcute) {
        return new Problem("queue", "/", name)
                .is(kind, isAcute, 1_000L, "acute: " + isAcute)
                .next("", "");
    }

    private static Map<String, Object> hang(boolean isAcute) {
        return row("q", ProblemKind.HANGING, isAcute);
    }

    private List<Map<String, Object>> ended() {
        return history.ended(row -> true);
    }

    @Test
    void aProblemIsRememberedAtItsWorstForADayAfterItsEnd() {
        history.record(List.of(hang(false)), type -> true, 10_000);
        history.record(List.of(hang(true)), type -> true, 15_000);
        history.record(List.of(hang(false)), type -> true, 20_000);
        assertThat(ended()).isEmpty();

        history.record(List.of(), type -> true, 25_000);
        assertThat(ended())
                .singleElement()
                .satisfies(row -> assertThat(row)
                        .containsEntry("severity", "critical")
                        .containsEntry("cause", "acute: true")
                        .containsEntry("started_at", 9_000L)
                        .containsEntry("ended_at", 25_000L));

        history.record(List.of(), type -> true, 25_000 + 24 * 60 * MINUTE);
        assertThat(ended()).hasSize(1);
        history.record(List.of(), type -> true, 25_001 + 24 * 60 * MINUTE);
        assertThat(ended()).isEmpty();
    }

    @Test
    void aQueuesProblemDoesNotEndWhileOnlyThoseOfNodesAreKnown() {
        history.record(List.of(hang(false)), type -> true, 10_000);
        history.record(List.of(), "node"::equals, 15_000);
        assertThat(ended()).isEmpty();
    }

    @Test
    void aProblemThatReturnsSoonIsOneAndOneThatReturnsLaterIsTwo() {
        for (long start : new long[] {MINUTE, MINUTE + 30_000, 10 * MINUTE}) {
            history.record(List.of(hang(false)), type -> true, start);
            history.record(List.of(), type -> true, start + 5_000);
        }

        assertThat(ended())
                .extracting(row -> row.get("ended_at"))
                .containsExactly(MINUTE + 35_000, 10 * MINUTE + 5_000);
    }

    @Test
    void aProblemThatAnIncompleteListLacksHasNotEnded() {
        history.record(List.of(hang(false)), type -> true, MINUTE);
        history.record(List.of(), type -> false, 2 * MINUTE);

        assertThat(ended()).isEmpty();
    }

    @Test
    void muchInformationDoesNotDisplaceAnIncident() {
        history.record(List.of(hang(true)), type -> true, MINUTE);
        for (int i = 0; i < 2 * ProblemHistory.MAX_PROBLEMS; i++) {
            history.record(List.of(row("q" + i, ProblemKind.PAUSED, false)), type -> true, 2 * MINUTE + i);
        }

        assertThat(ended()).hasSize(ProblemHistory.MAX_PROBLEMS);
        assertThat(ProblemHistory.merge(ended(), List.of(), 0, 10))
                .hasSize(10)
                .last()
                .extracting("kind")
                .isEqualTo("hanging");
    }

    @Test
    void whatTwoNodesRememberIsOneRowUnlessTheProblemStillExists() {
        ProblemHistory other = new ProblemHistory();
        history.record(List.of(hang(false)), type -> true, MINUTE);
        other.record(List.of(hang(true)), type -> true, MINUTE + 3_000);
        history.record(List.of(), type -> true, 2 * MINUTE);
        other.record(List.of(), type -> true, 2 * MINUTE + 3_000);
        List<Map<String, Object>> both = Stream.concat(ended().stream(), other.ended(row -> true).stream())
                .toList();

        assertThat(ProblemHistory.merge(both, List.of(), 2 * MINUTE, 10))
                .singleElement()
                .extracting("severity", "started_at", "ended_at")
                .containsExactly("critical", MINUTE - 1_000, 2 * MINUTE + 3_000);
        assertThat(ProblemHistory.merge(both, List.of(hang(false)), 2 * MINUTE, 10))
                .isEmpty();
    }
}
