package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests of which records share a {@link GroupCommit}, that is, one batch to each follower and one flush on each node.
 * No time passes unless a test advances it.
 */
class GroupCommitTest extends ThreeReplicas {
    private long commits() {
        return a.shared.counters.commits.sum();
    }

    @Test
    void aPublisherThatAwaitsEachConfirmWaitsForNoTimer() {
        for (String body : List.of("1", "2", "3")) {
            a.publish(body);
            assertThat(a.confirmed).endsWith(body);
        }
    }

    @Test
    void messagesThatArriveDuringAFlushShareTheNextCommit() {
        long before = commits();
        a.store.holdFlushes(true);
        a.publish("1", "2", "3", "4");
        assertThat(b.stored()).isEqualTo(1);

        a.store.holdFlushes(false);
        a.node.settle();
        assertThat(a.confirmed).containsExactly("1", "2", "3", "4");
        assertThat(commits() - before).isEqualTo(2);
    }

    @Test
    void followersGetMessagesWhileTheLeadersDiskStalls() {
        a.store.holdFlushes(true);
        a.publish("1", "2");
        a.node.advance(GroupCommit.MAX_DELAY_MILLIS);

        assertThat(b.flushed()).containsExactly("1", "2");
        assertThat(a.confirmed).isEmpty();
    }

    @Test
    void anAcknowledgementSharesTheNextMessagesFlush() {
        a.publish("1");
        a.take(Settlement.ACK);
        assertThat(b.stored()).isEqualTo(1);

        a.publish("2");
        assertThat(b.flushed()).containsExactly("2");
    }

    @Test
    void theTimerOfAnEarlierCommitDoesNotStartTheNextOneEarly() {
        a.publish("1");
        a.node.advance(GroupCommit.MAX_DELAY_MILLIS - 1);
        a.take(Settlement.ACK);
        a.node.advance(1);
        assertThat(b.stored()).isEqualTo(1);

        a.node.advance(GroupCommit.MAX_DELAY_MILLIS - 1);
        assertThat(b.stored()).isZero();
    }

    @Test
    void anAcknowledgementThatNoMessageFollowsIsReplicatedAfterTheMaximumDelay() {
        a.publish("1");
        pass(100);
        a.take(Settlement.ACK);
        a.node.advance(GroupCommit.MAX_DELAY_MILLIS);

        assertThat(b.stored()).isZero();
    }

    @Test
    void aConfirmWaitsForNoTimerWhenTheLeaderFlushesLast() {
        a.store.holdFlushes(true);
        a.publish("m");
        a.store.holdFlushes(false);
        a.node.settle();
        assertThat(a.confirmed).containsExactly("m");
    }
}
