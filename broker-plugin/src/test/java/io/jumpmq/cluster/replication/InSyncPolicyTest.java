package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a leader asks the catalog to remove a follower from the in-sync set, and when to add it again. */
class InSyncPolicyTest extends ThreeReplicas {

    private boolean isInSync(ReplicaUnderTest replica) {
        return a.decided().inSync().contains(replica.id);
    }

    /** Delays the flushes of {@link #c} until it is removed from the in-sync set. */
    private void removeCAsSlow() {
        c.store.holdFlushes(true);
        a.publish("m");
        millisUntil(() -> !isInSync(c));
        adopt(a.decided(), a, b, c);
        c.store.holdFlushes(false);
    }

    private long secondsUntilCIsInSync() {
        long millis = millisUntil(() -> isInSync(c));
        adopt(a.decided(), a, b, c);
        return millis / 1_000;
    }

    @Test
    void theProbationOfASlowFollowerDoublesUpToAMinuteAndIsForgottenAfterTenMinutes() {
        for (long seconds : List.of(5, 10, 20, 40, 60)) {
            removeCAsSlow();
            assertThat(secondsUntilCIsInSync()).isEqualTo(seconds);
        }
        a.node.jumpClock(540_000);
        removeCAsSlow();
        assertThat(secondsUntilCIsInSync()).isEqualTo(5);
    }

    @Test
    void theProbationBeginsAgainWhenTheFollowerFallsBehind() {
        removeCAsSlow();
        pass(3_000);
        c.store.holdFlushes(true);
        a.publish("later");
        pass(1_000);
        c.store.holdFlushes(false);
        assertThat(secondsUntilCIsInSync()).isEqualTo(5);
    }

    @Test
    void aFollowerThatWasOnlyDisconnectedHasNoProbation() {
        links.reset(1, 3);
        millisUntil(() -> !isInSync(c));
        adopt(a.decided(), a, b, c);
        assertThat(secondsUntilCIsInSync()).isZero();
        assertThat(a.shared.counters.totals().removals()).isEqualTo(1);
    }

    @Test
    void aReplicaThatIsDroppedAndAddedAgainHasNoProbation() {
        removeCAsSlow();
        Next without = next();
        without.replicas = List.of(a, b);
        adopt(without.withInSync(a, b), a, b);
        adopt(next().withInSync(a, b), a, b, c);
        assertThat(secondsUntilCIsInSync()).isZero();
    }

    @Test
    void aFollowerOnProbationIsAddedAtOnceWhenConfirmsNeedIt() {
        removeCAsSlow();
        links.leave(2);
        assertThat(secondsUntilCIsInSync()).isZero();
    }

    @Test
    void aFollowerOnProbationReplacesOneThatBecomesSlow() {
        removeCAsSlow();
        b.store.holdFlushes(true);
        a.publish("later");
        assertThat(millisUntil(() -> isInSync(c))).isBetween(500L, 700L);
    }

    @Test
    void aFollowerThatTheCatalogListsAsDownIsNotAdded() {
        a.declareDown(c.id);
        adopt(next().withInSync(a, b), a, b, c);
        pass(500);
        assertThat(a.requests).isEmpty();
        a.declareDown();
        assertThat(secondsUntilCIsInSync()).isZero();
    }

    @Test
    void aSlowFollowerIsRemovedAfterHalfASecond() {
        c.store.holdFlushes(true);
        a.publish("m");
        assertThat(millisUntil(() -> !isInSync(c))).isEqualTo(600);
    }

    @Test
    void noRemovalIsProposedThatWouldLeaveTooFewReplicasInSync() {
        adopt(leaveBehindC(), a, b);
        b.store.holdFlushes(true);
        a.publish("m");
        pass(1_000);
        assertThat(a.requests).isEmpty();
    }

    @Test
    void aFollowerIsNotSlowWhileTheLeaderHasNotFlushedEither() {
        a.store.holdFlushes(true);
        c.store.holdFlushes(true);
        a.publish("m");
        pass(1_000);
        assertThat(a.requests).isEmpty();
    }

    @Test
    void aFollowerIsSlowOnlyHalfASecondAfterTheMajorityHasFlushed() {
        b.store.holdFlushes(true);
        c.store.holdFlushes(true);
        a.publish("m");
        pass(1_000);
        b.store.holdFlushes(false);
        assertThat(millisUntil(() -> !isInSync(c))).isBetween(500L, 700L);
    }

    @Test
    void aFollowerOutOfSyncDoesNotCountTowardsTheMajority() {
        a.declareDown(c.id);
        adopt(next().withInSync(a, b), a, b, c);
        b.store.holdFlushes(true);
        a.publish("m");
        pass(1_000);
        assertThat(a.requests).doesNotContain(Kind.REMOVE_IN_SYNC);
        assertThat(a.confirmed).isEmpty();
    }

    @Test
    void candidatesAreDismissedOnlyOnceAMajorityFollowsTheLeader() {
        Next next = next();
        next.epoch = 2;
        next.generationOfC = 2;
        next.candidates = List.of(new ReplicaSet.Candidate(c.id, Progress.NONE, false));
        ReplicaSet set = next.withInSync(a, b);
        adopt(set, a);
        assertThat(a.decided().candidates()).hasSize(1);
        adopt(set, b);
        assertThat(a.decided().candidates()).isEmpty();
    }

    @Test
    void aLeaderThatIsCutOffFromTheCatalogProposesNothingUntilItIsBack() {
        a.isCutOff = true;
        links.leave(3);
        pass(1_500);
        assertThat(a.requests).isEmpty();
        a.isCutOff = false;
        assertThat(millisUntil(() -> !isInSync(c))).isLessThanOrEqualTo(100);
    }

    @Test
    void aFollowerWithAFullDiskIsRemovedAndCatchesUpWhenItHasSpace() {
        fillDisks(c);
        assertThat(isInSync(c)).isFalse();
        adopt(a.decided(), a, b, c);
        a.publish("missed");
        pass(200);
        assertThat(a.confirmed).endsWith("missed");
        assertThat(c.flushed()).doesNotContain("missed");

        c.disks.fillMessageDisk(false);
        millisUntil(() -> isInSync(c));
        assertThat(c.flushed()).endsWith("missed");
    }

    @Test
    void publishersAreBlockedWhileAFollowerThatConfirmsNeedHasAFullDisk() {
        leaveBehindC();
        fillDisks(b);
        links.reset(1, 2); // The follower reports its alarm again on a new lane.
        pass(300);
        var grant = a.requestCredit();
        pass(200);
        assertThat(isInSync(b)).isTrue();
        assertThat(grant).isNotDone();

        b.disks.fillMessageDisk(false);
        millisUntil(grant::isDone);
    }

    @Test
    void aFollowerThatIsDownIsRemovedAlthoughTheOtherOneHasADiskAlarm() {
        raiseDiskAlarms(b, c);
        adopt(next().withInSync(a, b, c), a, b, c);
        assertThat(a.decided().inSync()).hasSize(3);

        links.leave(3);
        millisUntil(() -> !isInSync(c));
        assertThat(isInSync(b)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "16384, true", "16385, false"})
    void aFollowerWithADiskAlarmRejoinsIfTheMajorityNeedsItAndItLacksLittle(int lackingBytes, boolean rejoins) {
        raiseDiskAlarms(c);
        adopt(a.decided(), a, b, c);
        if (lackingBytes > 0) {
            a.publish("x".repeat(lackingBytes));
        }
        pass(1_000);
        assertThat(isInSync(c)).isFalse();
        assertThat(c.flushed()).isEmpty();

        links.leave(2);
        pass(1_000);

        assertThat(isInSync(c)).isEqualTo(rejoins);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNeededFollowerWithADiskAlarmRejoinsOnceConsumersHaveTakenWhatItLacks(boolean hasReconnected) {
        raiseDiskAlarms(c);
        adopt(a.decided(), a, b, c);
        String body = "x".repeat(10_000);
        a.publish(body, body, body);
        pass(1_000);
        if (hasReconnected) {
            links.reset(1, 3);
        }
        links.leave(2);
        pass(5_000);
        assertThat(a.statusOf(c).catchUpBytes()).isBetween(30_000L, 31_000L);

        a.take(Settlement.ACK);
        pass(1_000);
        assertThat(isInSync(c)).isFalse();

        a.take(Settlement.ACK);
        pass(1_000);
        assertThat(isInSync(c)).isTrue();
        assertThat(c.flushed()).containsExactly(body);
    }

    @Test
    void aPurgeLetsANeededFollowerWithADiskAlarmRejoin() {
        raiseDiskAlarms(c);
        adopt(a.decided(), a, b, c);
        a.publish("x".repeat(20_000), "y".repeat(20_000));
        pass(1_000);
        links.leave(2);
        pass(1_000);
        assertThat(isInSync(c)).isFalse();

        a.purge();
        pass(1_000);

        assertThat(isInSync(c)).isTrue();
        assertThat(c.flushed()).isEmpty();
    }

    @Test
    void aFollowerThatWasSlowEarlierHasNoProbationAfterADisconnection() {
        removeCAsSlow();
        secondsUntilCIsInSync();
        links.reset(1, 3);
        millisUntil(() -> !isInSync(c));
        adopt(a.decided(), a, b, c);
        assertThat(secondsUntilCIsInSync()).isZero();
    }

    @Test
    void aFollowerWhoseDiskWasFullHasNoProbation() {
        fillDisks(c);
        adopt(a.decided(), a, b, c);
        c.disks.fillMessageDisk(false);
        millisUntil(() -> !c.shared.isDiskFull());
        assertThat(secondsUntilCIsInSync()).isZero();
    }
}
