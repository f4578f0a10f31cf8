package io.jumpmq.management.api.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticLoad;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.Member;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.State;
import io.jumpmq.broker.queue.stats.Failures;
import io.jumpmq.broker.queue.stats.OutageFigures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Traffic;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VerdictDocumentTest {
    private static final long NOON_MILLIS =
            Instant.parse("2026-03-01T12:00:00.250Z").toEpochMilli();

    private static Object summary(Kind kind, String member) {
        return document(new Verdict(kind, 2, Verdict.Age.NONE, member, -1, 0, 0, 0), null, null)
                .get("summary");
    }

    private static Map<String, Object> document(Verdict verdict, PausePeriod pause, OutageFigures outage) {
        List<Member> members = List.of(
                new Member("worker", true, State.ACTIVE, 1, 1, List.of("first"), 8, 0, 0, 0),
                new Member("amq.member-1", false, State.ACTIVE, 1, 1, List.of("second"), 8, 0, 0, 0));
        ElasticFigures figures = new ElasticFigures(
                2, 0, 0, 0, 0, 0, -1, 0, List.of(), verdict, 0, 0, Failures.NONE, pause, outage, null, null);
        ElasticLoad load = new ElasticLoad(Balance.AUTO, Traffic.none(16), Map.of(), List.of());
        Map<Integer, byte[]> lineKeys = Map.of(3, "acme".getBytes(StandardCharsets.UTF_8));
        return VerdictDocument.of(
                new ElasticSnapshot(Assignment.empty(16), 1, members, List.of(), figures, load, lineKeys, Map.of()));
    }

    @Test
    void theConnectionFollowsTheMemberAndNotAKeyThatLooksLikeIt() {
        Map<String, Object> verdict =
                new HashMap<>(Map.of("member", "w", "summary", "The key 'member 'w'' is too hot for member 'w'."));
        VerdictDocument.nameConnection(
                verdict,
                List.of(
                        Map.of("id", "w", "client_name", "billing", "peer_address", "10.0.0.1:1"),
                        Map.of("id", "other", "peer_address", "10.0.0.2:2")));
        assertThat(verdict.get("summary"))
                .isEqualTo("The key 'member 'w'' is too hot for client 'billing' (member 'w' from 10.0.0.1:1).");
    }

    @Test
    void theClientsNameComesBeforeTheMemberAndItsConsumerTag() {
        String summary = (String) summary(Kind.SLOW_MEMBER, "amq.member-1");

        assertThat(VerdictDocument.withConnection(
                        summary, "amq.member-1", Map.of("client_name", "bill\ning", "peer_address", "10.0.0.1:1")))
                .isEqualTo("Client 'bill\uFFFDing' (member 'amq.member-1' from 10.0.0.1:1, consumer tag 'second')"
                        + " is too slow for its keys.");
        assertThat(VerdictDocument.withConnection(summary, "amq.member-1", Map.of("peer_address", "10.0.0.1:1")))
                .startsWith("Member 'amq.member-1' from 10.0.0.1:1 (consumer tag 'second')");
    }

    @Test
    void theBacklogSummaryAddsTheConsumerTagOnlyForAMemberWithAGeneratedId() {
        assertThat(summary(Kind.SLOW_MEMBER, "amq.member-1"))
                .isEqualTo("Member 'amq.member-1' (consumer tag 'second') is too slow for its keys.");
        assertThat(summary(Kind.BUSY_MEMBER, "worker")).isEqualTo("Member 'worker' has a backlog, but is not slow.");
        assertThat(document(new Verdict(Kind.BUSY_MEMBER, 1, Verdict.Age.NONE, "worker", 7, 0, 0, 0), null, null)
                        .get("summary"))
                .isEqualTo("A key in bucket 7 waits because member 'worker' is busy, and the other members take all"
                        + " deliveries that a limit allows.");
    }

    @Test
    void aHotKeyThatWasNotSampledIsNamedByItsLine() {
        Verdict verdict = new Verdict(Kind.HOT_KEY, 2, Verdict.Age.NONE, "worker", 3, 0, 0, 0);
        assertThat(document(verdict, null, null))
                .containsEntry("summary", "The key 'acme' is too hot for member 'worker'.");
    }

    @Test
    void aStalledMemberIsNotCalledSlow() {
        Verdict verdict = new Verdict(Kind.SLOW_MEMBER, 2, Verdict.Age.NONE, "worker", -1, 0, 0, 1);
        Map<String, Object> document = document(verdict, null, null);
        assertThat(document).containsEntry("summary", "Member 'worker' has stopped acknowledging.");
        assertThat(document.get("advice"))
                .asString()
                .containsSubsequence("restart its consumer once", "leave that consumer running");
    }

    @Test
    void aMemberWithoutAPrefetchLimitGetsTheAdviceOnHangsOnlyIfItHasStalled() {
        Map<String, Object> stalled =
                document(new Verdict(Kind.NO_PREFETCH_LIMIT, 2, Verdict.Age.NONE, "worker", -1, 90, 0, 1), null, null);
        assertThat(stalled)
                .containsEntry("summary", "Member 'worker' has no prefetch limit, and has stopped acknowledging.");
        assertThat(stalled.get("advice"))
                .asString()
                .containsSubsequence("basic.qos", "restart its consumer once", "leave that consumer running");

        Map<String, Object> working =
                document(new Verdict(Kind.NO_PREFETCH_LIMIT, 2, Verdict.Age.NONE, "worker", -1, 90, 0, 0), null, null);
        assertThat(working).containsEntry("summary", "Member 'worker' has no prefetch limit.");
        assertThat(working.get("advice")).asString().contains("basic.qos").doesNotContain("hangs");
    }

    @Test
    void anOverloadedQueueWithoutTenantsNamesTheirArguments() {
        Verdict verdict = Verdict.forWholeQueue(Kind.NEEDS_CONSUMERS, 3, Verdict.Age.NONE);
        assertThat(document(verdict, null, null).get("advice"))
                .asString()
                .containsSubsequence("Add consumers", "x-tenant-header", "x-tenant-word");
    }

    @Test
    void frequentFailuresHaveTheirShare() {
        Verdict verdict = new Verdict(Kind.FREQUENT_FAILURES, 2, Verdict.Age.NONE, null, -1, 0, 0.496, 0);
        assertThat(document(verdict, null, null))
                .containsEntry("summary", "50 % of the recent messages failed at their first attempt.");
    }

    @Test
    void aHighPrefetchLimitIsNotReportedAsAMissingOne() {
        Verdict verdict = new Verdict(Kind.HIGH_PREFETCH, 2, Verdict.Age.NONE, "worker", -1, 240, 0, 0);
        Map<String, Object> document = document(verdict, null, null);
        assertThat(document).containsEntry("messages_prefetched_without_limit", 0);
        assertThat(document.get("advice")).asString().contains("240 messages", "lower the prefetch limit");
    }

    @Test
    void anOutageHasItsStartAndItsRateOfFailures() {
        Verdict verdict = Verdict.forWholeQueue(Kind.OUTAGE, 1, new Verdict.Age(18_000, false));
        assertThat(document(verdict, null, new OutageFigures(NOON_MILLIS, 18_000, 2.5)))
                .containsEntry(
                        "summary", "All keys fail since 2026-03-01T12:00:00Z (18 s ago), with 2.5 failures a second.")
                .containsEntry("outage_since", "2026-03-01T12:00:00Z")
                .containsEntry("failures_per_second", 2.5);
    }

    @Test
    void aPauseHasItsStartAndItsEnd() {
        Verdict verdict = Verdict.forWholeQueue(Kind.PAUSED, 0, Verdict.Age.NONE);
        Map<String, Object> document = document(verdict, new PausePeriod(NOON_MILLIS, NOON_MILLIS + 60_000), null);
        assertThat(document)
                .containsEntry(
                        "summary", "The queue is paused since 2026-03-01T12:00:00Z, until 2026-03-01T12:01:00Z.");
        assertThat(document.get("advice")).asString().doesNotContain("has waited");
    }

    @Test
    void theAgeOfARecoveredMessageSaysFromWhenItCounts() {
        Verdict verdict = Verdict.forWholeQueue(Kind.NO_CONSUMERS, 1, new Verdict.Age(3_000, true));
        assertThat(document(verdict, null, null).get("advice"))
                .asString()
                .contains("3.0 s since the queue last restarted");
    }

    @Test
    void theAdviceStartsWithTheLagAsASentenceOfItsOwn() {
        Verdict verdict = Verdict.forWholeQueue(Kind.NO_CONSUMERS, 1, new Verdict.Age(1500, false));
        assertThat(VerdictDocument.lag(verdict)).isEqualTo("The oldest message has waited 1.5 s.");
        assertThat(document(verdict, null, null))
                .containsEntry("advice", "The oldest message has waited 1.5 s. Start a consumer.");
    }
}
