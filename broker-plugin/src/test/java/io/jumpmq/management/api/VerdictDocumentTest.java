package io.jumpmq.management.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticLoad;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.Member;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.State;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Traffic;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VerdictDocumentTest {
    private static Object summary(Kind kind, String member) {
        List<Member> members = List.of(
                new Member("worker", true, State.ACTIVE, 1, 1, List.of("first"), 8, 0, 0, 0),
                new Member("amq.member-1", false, State.ACTIVE, 1, 1, List.of("second"), 8, 0, 0, 0));
        ElasticFigures figures = new ElasticFigures(
                2, 0, 0, 0, 0, 0, -1, List.of(), new Verdict(kind, 2, Verdict.Age.NONE, member, -1, 0));
        ElasticLoad load = new ElasticLoad(Balance.AUTO, Traffic.none(16), Map.of(), List.of());
        return VerdictDocument.of(new ElasticSnapshot(Assignment.empty(16), 1, members, List.of(), figures, load))
                .get("summary");
    }

    @Test
    void theBacklogSummaryAddsTheConsumerTagOnlyForAMemberWithAGeneratedId() {
        assertThat(summary(Kind.SLOW_MEMBER, "amq.member-1"))
                .isEqualTo("Member 'amq.member-1' (consumer tag 'second') is too slow for its keys.");
        assertThat(summary(Kind.BUSY_MEMBER, "worker")).isEqualTo("Member 'worker' has a backlog, but is not slow.");
    }
}
