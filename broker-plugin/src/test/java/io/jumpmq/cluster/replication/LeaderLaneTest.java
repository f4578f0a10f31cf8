package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.runtime.ReplicationStatus.Batches;
import io.jumpmq.broker.runtime.ReplicationStatus.Follower;
import io.jumpmq.broker.runtime.ReplicationStatus.State;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The connection from a leader to a follower: reconnection, flow control, and the lag that operators see. */
class LeaderLaneTest extends ThreeReplicas {

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aConfirmWaitsForTheRecordsThatABrokenLaneHasLost(int place) {
        a.timeouts = Integer.MAX_VALUE;
        ReplicaUnderTest follower = all.get(place - 1);
        links.pause(place, true);
        a.publish("m");
        links.reset(1, place);
        pass(300);
        assertThat(a.confirmed).isEmpty();

        links.pause(place, false);
        millisUntil(() -> !a.confirmed.isEmpty());
        assertThat(follower.flushed()).containsExactly("m");
    }

    @Test
    void publishersResumeWhenTheFollowerHasFlushedItsBacklog() {
        c.store.holdFlushes(true);
        a.publish("x".repeat(9_000));
        var grant = a.requestCredit();
        assertThat(grant).isNotDone();
        c.store.holdFlushes(false);
        assertThat(millisUntil(grant::isDone)).isLessThanOrEqualTo(100);
    }

    @Test
    void aFollowerOutOfSyncNeitherPausesPublishersNorGetsMoreThanTheLanesLimit() {
        a.declareDown(c.id);
        adopt(next().withInSync(a, b), a, b, c);
        c.store.holdFlushes(true);
        a.publish("x".repeat(9_000), "y".repeat(9_000));
        assertThat(a.statusOf(c).state()).isEqualTo(State.FOLLOWING);
        a.publish("z".repeat(1_000));
        assertThat(a.statusOf(c).state()).isEqualTo(State.CATCHING_UP);
        assertThat(a.statusOf(c).catchUpBytes()).isEqualTo(1_000);
        assertThat(a.requestCredit()).isDone();

        c.store.holdFlushes(false);
        pass(100);
        assertThat(c.flushed()).hasSize(3);
    }

    @Test
    void aFollowerInSyncGetsEveryMessageAlsoAboveTheLanesLimit() {
        c.store.holdFlushes(true);
        a.publish("x".repeat(20_000), "2");
        assertThat(a.statusOf(c).state()).isEqualTo(State.FOLLOWING);
    }

    @Test
    void theLaneClosesWhenMoreThan32MiBOfOtherRecordsAreUnflushed() {
        LeaderLane lane = a.shared.lane(b.id, 0);
        b.store.holdFlushes(true);
        byte[] table = new byte[1 << 20];
        IntStream.range(0, 32).forEach(unused -> a.run(() -> lane.sendTable(0, table)));
        assertThat(a.requests).isEmpty();
        a.run(() -> lane.sendTable(0, table));
        assertThat(a.requests).containsExactly(Kind.REMOVE_IN_SYNC);
    }

    @Test
    void aFollowerThatEndsItsSessionIsComparedAgain() {
        b.run(() -> b.replica.damaged(0));
        a.publish("m");
        assertThat(a.confirmed).containsExactly("m");
        assertThat(b.flushed()).containsExactly("m");
    }

    @Test
    void theLagIsTheSizeAndAgeOfWhatTheFollowerHasNotFlushed() {
        a.publish("earlier");
        long committed = a.replica.batches().committed();
        c.store.holdFlushes(true);
        a.publish("123", "45");
        pass(200);
        assertThat(a.statusOf(c)).isEqualTo(new Follower(c.id, State.FOLLOWING, 5, 200, 0));
        assertThat(a.statusOf(b)).isEqualTo(new Follower(b.id, State.FOLLOWING, 0, 0, 0));
        assertThat(a.replica.batches()).isEqualTo(new Batches(committed, 2));

        c.store.holdFlushes(false);
        pass(100);
        assertThat(a.statusOf(c)).isEqualTo(new Follower(c.id, State.FOLLOWING, 0, 0, 0));
        assertThat(a.replica.batches()).isEqualTo(new Batches(committed + 2, 0));
    }
}
