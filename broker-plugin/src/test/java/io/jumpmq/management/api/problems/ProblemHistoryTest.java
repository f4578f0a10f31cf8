package io.jumpmq.management.api.problems;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProblemHistoryTest {
    private static final long MINUTE = 60_000;
    private static final ProblemList WITH_A_SILENT_NODE = new ProblemList(List.of(), 0, List.of("n2"), List.of());

    private final ProblemHistory history = new ProblemHistory();

    private static Map<String, Object> row(String name, ProblemKind kind, boolean isAcute) {
        return new Problem("queue", "/", name)
                .is(kind, isAcute, 1_000L, "acute: " + isAcute)
                .next("", "");
    }

    private static Map<String, Object> hang(boolean isAcute) {
        return row("q", ProblemKind.HANGING, isAcute);
    }

    private static ProblemList whole(List<Map<String, Object>> rows) {
        return new ProblemList(rows, 0, List.of(), List.of());
    }

    private List<Map<String, Object>> ended() {
        return history.ended(row -> true);
    }

    @ParameterizedTest
    @CsvSource({
        "ABANDONED, node_absent queues_down",
        "FREQUENT_FAILURES, node_absent queues_down outage",
        "PAUSED, node_absent queues_down outage frequent_failures"
    })
    void whileRowsAreOmittedOnlyAProblemThatWouldBeListedHasEnded(ProblemKind lastListed, String endedKinds) {
        Map<String, Object> absent = new Problem("node", null, "n2")
                .is(ProblemKind.NODE_ABSENT, 0L, "")
                .next("", "");
        Map<String, Object> down = new Problem("vhost", "/", "/")
                .is(ProblemKind.QUEUES_DOWN, null, "")
                .next("", "");
        // A hang may have become information, and then be among the omitted rows.
        history.record(
                whole(List.of(
                        absent,
                        down,
                        row("q", ProblemKind.OUTAGE, false),
                        hang(true),
                        row("q", ProblemKind.FREQUENT_FAILURES, false))),
                10_000);

        history.record(new ProblemList(List.of(row("other", lastListed, false)), 1, List.of(), List.of()), 15_000);

        assertThat(ended())
                .extracting(row -> (String) row.get("kind"))
                .containsExactlyInAnyOrder(endedKinds.split(" "));
    }

    @Test
    void aProblemIsRememberedAtItsWorstForADayAfterItsEnd() {
        history.record(whole(List.of(hang(false))), 10_000);
        history.record(whole(List.of(hang(true))), 15_000);
        history.record(whole(List.of(hang(false))), 20_000);
        assertThat(ended()).isEmpty();

        history.record(whole(List.of()), 25_000);
        assertThat(ended())
                .singleElement()
                .satisfies(row -> assertThat(row)
                        .containsEntry("severity", "critical")
                        .containsEntry("cause", "acute: true")
                        .containsEntry("started_at", 9_000L)
                        .containsEntry("ended_at", 25_000L));

        history.record(whole(List.of()), 25_000 + 24 * 60 * MINUTE);
        assertThat(ended()).hasSize(1);
        history.record(whole(List.of()), 25_001 + 24 * 60 * MINUTE);
        assertThat(ended()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "BEHIND, HANGING, 0, hanging",
        "BEHIND, HANGING, 20000, hanging",
        "STUCK_KEYS, HANGING, 0, hanging",
        "OUTAGE, RECOVERING, 0, outage",
        "NO_CONSUMERS, ABANDONED, 0, abandoned"
    })
    void anIncidentThatChangesItsKindEndsOnceWithItsWorstKind(
            ProblemKind first, ProblemKind second, long gapMillis, String worst) {
        history.record(whole(List.of(row("q", first, true))), MINUTE);
        if (gapMillis > 0) {
            history.record(whole(List.of()), 2 * MINUTE - gapMillis);
        }
        for (long now : new long[] {2 * MINUTE, 5 * MINUTE}) {
            history.record(whole(List.of(row("q", second, true))), now);
            assertThat(ended()).isEmpty();
        }

        history.record(whole(List.of()), 6 * MINUTE);

        assertThat(ended())
                .singleElement()
                .extracting("kind", "severity", "started_at", "ended_at")
                .containsExactly(worst, "critical", MINUTE - 1_000, 6 * MINUTE);
    }

    @Test
    void anIncidentAlsoChangesItsKindWhileANodeIsSilent() {
        history.record(whole(List.of(row("q", ProblemKind.BEHIND, false))), MINUTE);
        history.record(new ProblemList(List.of(hang(true)), 0, List.of("n2"), List.of()), 2 * MINUTE);
        history.record(whole(List.of(hang(true))), 5 * MINUTE);

        assertThat(ended()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"q, PAUSED", "q, DROPPING", "q, STUCK_KEYS", "other, RECOVERING"})
    void anUnrelatedProblemDoesNotHideThatAnOutageHasEnded(String queue, ProblemKind next) {
        List<Map<String, Object>> present = List.of(row(queue, next, false));
        history.record(whole(List.of(row("q", ProblemKind.OUTAGE, false))), MINUTE);
        history.record(whole(present), 2 * MINUTE);

        assertThat(ProblemHistory.merge(ended(), present, 2 * MINUTE, 10))
                .extracting(row -> row.get("kind"))
                .containsExactly("outage");
    }

    @Test
    void aQueuesProblemDoesNotEndWhileOnlyThoseOfNodesAreKnown() {
        history.record(whole(List.of(hang(false))), 10_000);
        history.record(WITH_A_SILENT_NODE, 15_000);
        assertThat(ended()).isEmpty();
    }

    @Test
    void aProblemThatReturnsSoonIsOneAndOneThatReturnsLaterIsTwo() {
        for (long start : new long[] {MINUTE, MINUTE + 30_000, 10 * MINUTE}) {
            history.record(whole(List.of(hang(false))), start);
            history.record(whole(List.of()), start + 5_000);
        }

        assertThat(ended())
                .extracting(row -> row.get("ended_at"))
                .containsExactly(MINUTE + 35_000, 10 * MINUTE + 5_000);
    }

    @Test
    void aProblemThatAnIncompleteListLacksHasNotEnded() {
        history.record(whole(List.of(hang(false))), MINUTE);
        history.record(WITH_A_SILENT_NODE, 2 * MINUTE);

        assertThat(ended()).isEmpty();
    }

    @Test
    void muchInformationDoesNotDisplaceAnIncident() {
        history.record(whole(List.of(hang(true))), MINUTE);
        for (int i = 0; i < 2 * ProblemHistory.MAX_PROBLEMS; i++) {
            history.record(whole(List.of(row("q" + i, ProblemKind.PAUSED, false))), 2 * MINUTE + i);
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
        history.record(whole(List.of(hang(false))), MINUTE);
        other.record(whole(List.of(hang(true))), MINUTE + 3_000);
        history.record(whole(List.of()), 2 * MINUTE);
        other.record(whole(List.of()), 2 * MINUTE + 3_000);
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
