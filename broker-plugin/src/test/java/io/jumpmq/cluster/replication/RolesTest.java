package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.broker.runtime.ReplicationStatus.Batches;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of when a replica leads, follows, transfers leadership and asks for an election. */
class RolesTest extends ThreeReplicas {
    @Test
    void aLeaderStopsAsSoonAsItLearnsOfANewEpoch() {
        ReplicaSet old = a.decided();
        c.store.holdFlushes(true);
        a.publish("m");
        a.run(() -> a.replica.learn(ledByB().withInSync(a, b, c)));
        c.store.holdFlushes(false);
        adopt(old, a);

        assertThat(a.running()).isNull();
        assertThat(a.confirmed).isEmpty();
    }

    @Test
    void aFollowerAcceptsNoRecordsFromAnEarlierEpochOfTheSameLeader() {
        Next next = next();
        next.epoch = 2;
        ReplicaSet newer = next.withInSync(a, b, c);
        c.run(() -> c.replica.learn(newer));
        a.publish("m");
        pass(200);
        assertThat(c.flushed()).isEmpty();
        assertThat(a.confirmed).isEmpty();

        adopt(newer, a, b, c);
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void aResetReplicaFollowsOnlyOnceItKnowsOfTheResetAndItsNodesStartIsRecorded() {
        ReplicaSet set = leaveBehindC();
        a.publish("m");
        pass(100);
        c.adopt(set, false);
        pass(100);
        assertThat(c.flushed()).isEmpty();

        adopt(set, c);
        assertThat(c.flushed()).containsExactly("m");
    }

    @Test
    void aReplicaDoesNotLeadIfItIsOutOfSyncOrTheCatalogNamesAnotherIncarnation() {
        Next next = ledByB();
        adopt(next.withInSync(), b);
        assertThat(b.running()).isNull();

        next.leader = b.incarnation().next(0);
        adopt(next.withInSync(b), b);
        assertThat(b.running()).isNull();
    }

    @Test
    void aLeaderServesOnlyWhileAMajorityOfReplicasResponds() {
        a.run(() -> a.shared.setUnresponsive(Set.of(b.id, c.id)));
        assertThat(a.running()).isNull();

        a.run(() -> a.shared.setUnresponsive(Set.of(c.id)));
        assertThat(a.running()).isNotNull();
    }

    @Test
    void aLeaderAsksForANewEpochBeforeItsPositionsRunOut() {
        a.run(() -> a.running().continueFrom(a.decided().lastPosition() - 1_000));
        a.run(a.replica::review);

        assertThat(a.running()).isNull();
        assertThat(a.decided().epoch()).isEqualTo(2);
    }

    private void beginHandOverThatCannotBecomeSafe() {
        b.store.holdFlushes(true);
        c.store.holdFlushes(true);
        a.publish("m");
        Next next = next();
        next.successor = c.id;
        adopt(next.withInSync(a, b, c), a);
        pass(1_500);
    }

    @Test
    void aLeaderTransferWaitsUntilAllRecordsAreSafe() {
        beginHandOverThatCannotBecomeSafe();
        a.publish("too late");
        assertThat(a.decided().leader()).isEqualTo(a.incarnation());

        all.forEach(one -> one.store.holdFlushes(false));
        pass(3_000);
        a.publish("still too late");
        pass(100);
        assertThat(a.decided().leader()).isEqualTo(c.incarnation());
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void theQueueRunsAgainWhenALeaderTransferTimesOut() {
        beginHandOverThatCannotBecomeSafe();
        pass(3_000);
        all.forEach(one -> one.store.holdFlushes(false));
        a.publish("later");
        pass(300);

        assertThat(a.decided().leader()).isEqualTo(a.incarnation());
        assertThat(a.confirmed).contains("later");
    }

    @Test
    void aSlowLeaderTransfersLeadershipToAFollowerThatHasFlushed() {
        a.node.stallDisk(10_000);
        b.store.holdFlushes(true);
        a.publish("m");
        pass(1_800);
        assertThat(a.decided().leader()).isEqualTo(a.incarnation());

        pass(500);
        assertThat(a.decided().leader()).isEqualTo(c.incarnation());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLeaderThatIsLowOnDiskSpaceTransfersLeadershipIfTheOthersAreAMajority(boolean areBothUp) {
        if (!areBothUp) {
            links.leave(3);
        }
        a.node.paceDisk(true);
        a.disks.fillMessageDisk(true);
        for (int i = 0; i < 100 && !a.shared.isDiskFull(); i++) {
            a.publish("x".repeat(4_000));
            pass(60);
        }
        pass(1_800);

        assertThat(a.shared.isDiskFull()).isTrue();
        assertThat(a.decided().leader()).isEqualTo((areBothUp ? b : a).incarnation());
    }

    @Test
    void aRestartedReplicaAsksForAnElectionAfterFiveSeconds() {
        adopt(withCandidateC(), c);
        pass(1_000);
        c.declareDown(a.id);
        pass(4_700);
        assertThat(c.decided().leader()).isEqualTo(a.incarnation());

        pass(500);
        assertThat(c.decided().leader()).isEqualTo(c.incarnation());
    }

    @Test
    void aRestartedReplicaWaitsFiveSecondsBeforeEachElectionRequest() {
        c.declareDown(a.id);
        c.timeouts = 1;
        adopt(withCandidateC(), c);
        pass(9_700);
        assertThat(c.decided().leader()).isEqualTo(a.incarnation());

        pass(600);
        assertThat(c.decided().leader()).isEqualTo(c.incarnation());
    }

    @Test
    void aRestartedOnlyReplicaLeadsInItsOldEpochUntilASecondOneIsInSync() {
        Next next = next();
        next.leader = new Incarnation(a.id, 0);
        next.minimum = 1;
        next.replicas = List.of(a);
        adopt(next.withInSync(a), a);
        next.replicas = List.of(a, b);
        adopt(next.withInSync(a), a);
        assertThat(a.running()).isNotNull();
        adopt(next.withInSync(a, b), a);
        assertThat(a.running()).isNull();
    }

    private ReplicaSet withCandidateC() {
        Next next = next();
        next.candidates = List.of(new ReplicaSet.Candidate(c.id, Progress.NONE, false));
        return next.withInSync(a);
    }

    @Test
    void aDroppedCandidateAsksForNoElection() {
        c.declareDown(a.id);
        adopt(withCandidateC(), c);
        c.run(c.replica::drop);
        pass(5_500);
        assertThat(c.requests).isEmpty();
    }

    @Test
    void aReplicaThatIsACandidateForTheSecondTimeAsksForOneElection() {
        c.declareDown(a.id);
        c.timeouts = Integer.MAX_VALUE;
        adopt(withCandidateC(), c);
        adopt(next().withInSync(a), c);
        adopt(withCandidateC(), c);
        adopt(withCandidateC(), c);
        pass(5_500);
        assertThat(c.requests).containsExactly(Kind.ELECT);
    }

    @Test
    void onlyTheLeaderReportsFollowersAndCommits() {
        a.publish("m");
        assertThat(b.replica.followers()).isEmpty();
        assertThat(b.replica.batches()).isEqualTo(Batches.NONE);
        assertThat(b.shared.counters.totals().leaderChanges()).isZero();

        adopt(ledByB().withInSync(b, c), a, b, c);
        assertThat(b.replica.followers()).hasSize(2);
        assertThat(a.replica.followers()).isEmpty();
        assertThat(b.shared.counters.totals().leaderChanges()).isEqualTo(1);
    }
}
