package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.port.PublishOutcome.ACCEPTED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a replicated queue confirms a message only once it is safe, or a consumer has acknowledged it. */
class ReplicatedConfirmsTest {
    @Test
    void anAcknowledgedMessageIsConfirmedBeforeItIsSafeButARejectedOneIsNot() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.withholdSafety(true);
        test.here.subscribe(0, false);
        test.here.publish(1, 2);

        test.here.settle(Settlement.REJECT, "m1");
        test.here.settle(Settlement.ACK, "m2");

        assertThat(test.here.outcomes).isEqualTo(Map.of(2L, ACCEPTED));
    }

    @ParameterizedTest
    @ValueSource(strings = {"x-max-length", "x-message-ttl"})
    void aDroppedMessageIsConfirmedOnlyWhenTheDropIsSafe(String limit) throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of(limit, 0));
        test.withholdSafety(true);
        test.here.publish(1);
        assertThat(test.leader().figures().ready()).isZero();
        assertThat(test.here.outcomes).isEmpty();

        test.withholdSafety(false);
        assertThat(test.here.outcomes.values()).containsExactly(ACCEPTED);
    }

    @Test
    void aPurgeIsAnsweredAndItsMessagesAreConfirmedOnlyWhenThePurgeIsSafe() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.withholdSafety(true);
        test.here.publish(1);
        List<QueueReply<Integer>> purged = test.ask(answer -> test.leader().purge(test.loop(), answer));
        assertThat(purged).isEmpty();
        assertThat(test.here.outcomes).isEmpty();

        test.withholdSafety(false);
        assertThat(purged).containsExactly(new QueueReply.Answered<>(1));
        assertThat(test.here.outcomes.values()).containsExactly(ACCEPTED);
    }

    @Test
    void aRequestForTheNextPositionIsAnsweredOnceAllEarlierWritesAreSafe() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.withholdSafety(true);
        test.here.publish(1);
        long next = test.leader().nextPosition();
        List<QueueReply<Long>> checkpoint = test.ask(answer -> test.leader().checkpoint(test.loop(), answer));
        test.here.publish(2);
        assertThat(checkpoint).isEmpty();

        test.withholdSafety(false);
        assertThat(checkpoint).containsExactly(new QueueReply.Answered<>(next));
    }

    @Test
    void aQuorumQueueWritesEveryMessageAtOnce() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.here.subscribe(0, false);
        for (int i = 1; i <= 20; i++) {
            test.here.publish(i);
            test.here.settle(Settlement.ACK, "m" + i);
        }
        assertThat(test.leaders.writes).filteredOn("append"::equals).hasSize(20);
    }
}
