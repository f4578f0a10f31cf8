package io.jumpmq.management.api.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueueProblemsTest {
    @ParameterizedTest
    @CsvSource({
        "BUSY_MEMBER,       29999, 0, INFO",
        "BUSY_MEMBER,       30000, 0, WARNING",
        "LIMITED,           90000, 0, INFO",
        "SLOW_MEMBER,       90000, 1, WARNING",
        "SLOW_MEMBER,       29999, 2, WARNING",
        "SLOW_MEMBER,       30000, 2, CRITICAL",
        "NO_PREFETCH_LIMIT, 30000, 2, CRITICAL"
    })
    void theSeverityGrowsWithTheWaitAndWhenBothMembersStall(
            Verdict.Kind kind, long lagMillis, int stalled, Severity severity) {
        Verdict verdict = new Verdict(kind, 2, new Verdict.Age(lagMillis, false), "worker", -1, 0, 0, stalled);
        assertThat(ProblemKind.of(kind).severity(QueueProblems.isAcute(verdict, 2)))
                .isEqualTo(severity);
    }
}
