package io.jumpmq.management.api.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class LateMessageDocumentTest {
    private static LateMessage late(byte[] key, Obstacle obstacle, boolean isShrinking, boolean isStandstill) {
        return new LateMessage(
                new Verdict.Age(45_000, false),
                key,
                "a\u202eb",
                obstacle,
                null,
                false,
                isShrinking,
                isStandstill,
                null);
    }

    @ParameterizedTest
    @CsvSource({"true, false, INFO", "false, false, WARNING", "false, true, CRITICAL", "true, true, CRITICAL"})
    void itIsInformationWhileTheBacklogShrinksAndCriticalAtAStandstill(
            boolean isShrinking, boolean isStandstill, Severity severity) {
        Verdict verdict = Verdict.IDLE.with(late(null, Obstacle.DISK, isShrinking, isStandstill));

        assertThat(QueueProblems.severity(verdict, 2)).isEqualTo(severity);
    }

    @Test
    void aKnownCauseStaysUntilThereIsAStandstill() {
        Verdict hot = Verdict.IDLE.withKind(Verdict.Kind.HOT_KEY);
        LateMessage late = late(null, Obstacle.QUEUE, false, false);

        assertThat(hot.with(late).kind()).isEqualTo(Verdict.Kind.HOT_KEY);
        assertThat(hot.with(late(null, Obstacle.QUEUE, false, true)).kind()).isEqualTo(Verdict.Kind.BEHIND);
        assertThat(hot.withKind(Verdict.Kind.BUSY_MEMBER).with(late).kind()).isEqualTo(Verdict.Kind.BEHIND);
    }

    @ParameterizedTest
    @CsvSource({
        "BUSY_MEMBER, BEHIND",
        "NEEDS_CONSUMERS, BEHIND",
        "HOT_KEY, BEHIND",
        "FREQUENT_FAILURES, FREQUENT_FAILURES"
    })
    void loadingReplacesAVerdictOnLag(Verdict.Kind measured, Verdict.Kind shown) {
        LateMessage loading = LateMessage.whileLoading(Verdict.Age.NONE, new LateMessage.Loading(1, 1));

        assertThat(Verdict.IDLE.withKind(measured).with(loading).kind()).isEqualTo(shown);
    }

    @ParameterizedTest
    @CsvSource({"29999, INFO", "30000, WARNING"})
    void anInheritedMessageIsInformationUntilItHasWaitedForThisLeader(long millis, Severity severity) {
        LateMessage inherited = new LateMessage(
                new Verdict.Age(millis, true), null, null, Obstacle.CONSUMER, null, false, false, false, null);

        assertThat(QueueProblems.severity(Verdict.IDLE.with(inherited), 2)).isEqualTo(severity);
    }

    @ParameterizedTest
    @CsvSource({"LIMITED, ORDER, true", "LIMITED, QUEUE, false", "HOT_KEY, ORDER, false"})
    void theAdviceFollowsAWaitThatALimitDoesNotExplain(Verdict.Kind kind, Obstacle obstacle, boolean decides) {
        Verdict verdict = Verdict.IDLE.withKind(kind).with(late(null, obstacle, false, false));

        assertThat(LateMessageDocument.decidesAdvice(verdict)).isEqualTo(decides);
    }

    @ParameterizedTest
    @CsvSource({"small, true", "big, false"})
    void aTenantThatWaitsForAnothersHandlersIsNoFlood(String occupying, boolean floods) {
        TenantFigures.Backlog small = new TenantFigures.Backlog("small", 150, 0, 0, 0, 0, 0, null);
        TenantFigures.Occupation occupation =
                new TenantFigures.Occupation(new TenantFigures.Backlog(occupying, 0, 4, 0, 0, 0, 0, null), 4);
        Verdict behind = Verdict.IDLE.with(late(null, Obstacle.CONSUMER, false, false));

        assertThat(TenantDocuments.floodingTenant(behind, new TenantFigures(2, 0, null, null, small, occupation)))
                .isEqualTo(floods ? small : null);
    }

    @ParameterizedTest
    @EnumSource(names = {"ORDER", "QUEUE", "CONSUMER"})
    void aWaitForARunningJobGetsOneRestartAndNoSkip(Obstacle obstacle) {
        assertThat(LateMessageDocument.remedy(late(null, obstacle, false, false), Balance.AUTO))
                .contains("restart its consumer once", "kill the process")
                .doesNotContain("skip");
    }

    @Test
    void aSentenceHasNoControlCharactersAndNoLongKey() {
        assertThat(LateMessageDocument.sentence(late(new byte[] {27, -1}, Obstacle.DISK, false, false), true))
                .isEqualTo(
                        "The oldest waiting message, of the key with the hex bytes '1bff' and the tenant 'a\uFFFDb', waits for the disk.");
        assertThat(LateMessageDocument.sentence(
                        late("k".repeat(1_000).getBytes(UTF_8), Obstacle.DISK, false, false), true))
                .contains("'" + "k".repeat(80) + "…'");
    }

    @ParameterizedTest
    @EnumSource
    void theRunbookExplainsEachWait(Obstacle obstacle) throws Exception {
        assertThat(Files.readAllLines(Path.of("../docs/operate/runbook.md")))
                .anyMatch(line -> line.matches("\\|[^|]*`" + obstacle.text() + "`[^|]*\\|.*"));
    }
}
