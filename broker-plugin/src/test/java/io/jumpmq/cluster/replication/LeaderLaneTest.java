package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.ReplicationStatus.Batches;
import io.jumpmq.broker.runtime.ReplicationStatus.Follower;
import io.jumpmq.broker.runtime.ReplicationStatus.State;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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
        IntStream.range(0, 32).forEach(unused -> send(lane, 1 << 20));
        assertThat(a.requests).isEmpty();
        send(lane, 1);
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

    @Test
    void aFlushReportCoversOnlyTheRecordsBeforeItsRequest() {
        links.pause(1, true);
        a.publish("1");
        c.store.holdFlushes(true);
        a.publish("2");
        links.pause(1, false);
        pass(100);
        assertThat(a.confirmed).containsExactly("1");
    }

    @Test
    void aLaneIsBackloggedAboveHalfItsLimitAndHasNoRoomAtTheLimit() {
        LeaderLane lane = a.shared.lane(b.id, 0);
        a.publish("x".repeat(20_000));
        assertThat(lane.isBacklogged()).isFalse();

        b.store.holdFlushes(true);
        b.run(() -> b.replica.log().saveTable(new byte[1])); // The follower has something to flush.
        send(lane, LIMITS.laneBytes() / 2);
        assertThat(lane.isBacklogged()).isFalse();
        send(lane, LIMITS.laneBytes() / 2 - 1);
        assertThat(lane.isBacklogged()).isTrue();
        assertThat(lane.hasRoom()).isTrue();
        send(lane, 1);
        assertThat(lane.hasRoom()).isFalse();

        b.store.holdFlushes(false);
        a.node.settle();
        assertThat(lane.isBacklogged()).isFalse();
        assertThat(lane.hasRoom()).isTrue();
    }

    @Test
    void aLaneStaysBackloggedAfterTheReportOfAnEarlierFlush() {
        LeaderLane lane = a.shared.lane(b.id, 0);
        links.pause(1, true);
        a.publish("1");
        b.store.holdFlushes(true);
        a.publish("x".repeat(9_000));
        links.pause(1, false);
        a.node.settle();
        assertThat(lane.isBacklogged()).isTrue();
    }

    @Test
    void aLaneGoesOnWhenTheFollowerReadsAgain() {
        links.pause(2, true);
        IntStream.range(0, 6).forEach(unused -> send(a.shared.lane(b.id, 0), 1 << 20));
        a.publish("m");
        links.pause(2, false);
        a.node.settle();
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void aDeposedLeaderDoesNotReconnect() {
        List<LeaderLane> lanes = List.of(a.shared.lane(b.id, 0), a.shared.lane(c.id, 0), a.shared.lane(c.id, 1));
        assertThat(lanes).filteredOn(LeaderLane::hasFollowers).hasSize(2);
        adopt(ledByB().withInSync(b, c), a);
        assertThat(lanes).noneMatch(LeaderLane::hasFollowers);
        links.reset(1, 2);
        links.reset(1, 3);
        pass(1_500);
        assertThat(links.open()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"PUT", "REPLACE"})
    void replacedMessagesCountTowardsThatLimitAndNewOnesDoNot(Protocol.Request type) {
        a.publish("x".repeat(1 << 19));
        Stored large = a.flushedRecords().get(0);
        LeaderLane lane = a.shared.lane(b.id, 0);
        b.store.holdFlushes(true);
        b.run(() -> b.replica.log().saveTable(new byte[1])); // The follower has something to flush.

        IntStream.range(0, 66).forEach(unused -> {
            if (a.requests.isEmpty()) {
                a.run(() -> lane.send(type, 0, large));
                send(lane, 1);
            }
        });

        assertThat(a.requests).hasSize(type == Protocol.Request.PUT ? 0 : 1);
    }

    @Test
    void anAcknowledgementReachesAFollowerWithoutACommitToWaitFor() {
        a.publish("1", "2");
        pass(100);
        long commits = a.replica.batches().committed();
        a.take(Settlement.ACK);
        pass(100);
        assertThat(a.replica.batches()).isEqualTo(new Batches(commits, 0));
        assertThat(b.stored()).isEqualTo(1);
    }

    @Test
    void aClosedLaneForgetsTheFollowersDiskAlarm() {
        LeaderLane lane = a.shared.lane(b.id, 0);
        fillDisks(b);
        pass(100);
        assertThat(lane.isFull()).isTrue();

        links.leave(2);
        pass(100);
        assertThat(lane.isFull()).isFalse();
    }

    @Test
    void aNewQueueServesWhileTheLaneToAFollowerIsClosed() {
        links.leave(2);
        pass(100);
        ReplicaUnderTest leader = new ReplicaUnderTest(a, "second");
        ReplicaUnderTest follower = new ReplicaUnderTest(b, "second");
        Next next = next();
        next.replicas = List.of(leader, follower);
        next.minimum = 1;
        adopt(next.withInSync(leader), leader);
        leader.resumeOrigins();
        leader.publish("m");
        pass(100);

        assertThat(leader.confirmed).containsExactly("m");
        assertThat(leader.statusOf(follower).state()).isEqualTo(State.DISCONNECTED);
    }

    /** Sends a record that belongs to no session, so that the follower ignores it. */
    private void send(LeaderLane lane, int bytes) {
        a.run(() -> lane.sendTable(0, new byte[bytes]));
    }
}
