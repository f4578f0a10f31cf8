package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.testing.ExpectedLog;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When a leader confirms, and which followers it waits for. In the test names, a <i>removal</i> or <i>addition</i> is a
 * change of the in-sync set. A <i>candidate</i> is a replica that was in sync when its node restarted, and may
 * therefore still be elected.
 */
class SafetyTest extends ThreeReplicas {
    private void expectConfirmOnlyAfter(long millis, Runnable event) {
        a.publish("m");
        pass(millis);
        assertThat(a.confirmed).doesNotContain("m");
        event.run();
        pass(200);
        assertThat(a.confirmed).contains("m");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aConfirmWaitsForTheFlushOfEachReplica(int replica) {
        a.publish("earlier");
        pass(100);
        all.get(replica).store.holdFlushes(true);

        expectConfirmOnlyAfter(200, () -> all.get(replica).store.holdFlushes(false));
    }

    @Test
    void aPurgeWaitsForTheFlushOfItsDeletions() {
        a.publish("1", "2");
        pass(100);
        a.node.pageOut();
        pass(100);
        c.store.holdFlushes(true);
        List<Integer> purged = new ArrayList<>();
        a.run(() -> a.running().purge(a.shared.loop, reply -> purged.add(reply.orThrow("q"))));
        pass(800);
        assertThat(purged).isEmpty();

        adopt(a.decided(), a, b);
        assertThat(purged).containsExactly(2);
        assertThat(b.flushed()).isEmpty();
    }

    @Test
    void aConfirmWaitsUntilAMajorityOfReplicasIsInSync() {
        adopt(next().withInSync(a), a, b, c);

        expectConfirmOnlyAfter(200, () -> adopt(a.decided(), a, b, c));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConfirmWaitsUntilAMajorityKnowsThatNoElectionCandidateIsLeft(boolean leaderKnows) {
        Next next = next();
        next.generationOfC = 2;
        next.candidates = List.of(new ReplicaSet.Candidate(c.id, Progress.NONE, false));
        adopt(next.withInSync(a, b), a, b);
        adopt(a.decided(), leaderKnows ? a : b);

        expectConfirmOnlyAfter(200, () -> adopt(a.decided(), a, b));
    }

    @Test
    void confirmsResumeAfterARemovalOnceAMajorityInSyncKnowsOfIt() {
        ReplicaSet without = next().withInSync(a, b);
        adopt(without, a, c);

        expectConfirmOnlyAfter(200, () -> adopt(without, b));
    }

    @Test
    void confirmsWaitForASlowFollowerUntilTheOtherReplicasKnowOfItsRemoval() {
        c.store.holdFlushes(true);
        a.publish("earlier");
        pass(400);
        assertThat(a.decided().inSync()).contains(c.id);

        expectConfirmOnlyAfter(400, () -> adopt(a.decided(), a, b));
    }

    @Test
    void noFollowerIsRemovedWhileAllAreSlow() {
        b.store.holdFlushes(true);
        c.store.holdFlushes(true);
        a.publish("m");
        pass(1_000);

        assertThat(a.decided().inSync()).hasSize(3);
    }

    @Test
    void aFollowerWhoseLaneClosesIsRemovedAtOnce() {
        links.leave(3);
        pass(200);

        assertThat(a.decided().inSync()).containsExactly(a.id, b.id);
    }

    @Test
    void aSlowFollowerIsInSyncAgainAfterKeepingUpForFiveSeconds() {
        c.store.holdFlushes(true);
        expectConfirmOnlyAfter(800, () -> adopt(a.decided(), a, b));
        c.store.holdFlushes(false);
        a.publish("later");
        pass(4_500);
        assertThat(a.decided().inSync()).doesNotContain(c.id);

        pass(1_000);
        assertThat(a.decided().inSync()).contains(c.id);
    }

    @Test
    void aFollowerIsAwaitedOnceItsAdditionIsProposed() {
        adopt(leaveBehindC(), c);
        assertThat(a.decided().inSync()).contains(c.id);
        c.store.holdFlushes(true);

        expectConfirmOnlyAfter(2_000, () -> c.store.holdFlushes(false));
    }

    @Test
    void aFollowerIsNotProposedForTheInSyncSetWhileItLacksASafeRecord() {
        a.declareDown(c.id);
        adopt(next().withInSync(a, b), a, b);
        c.store.holdFlushes(true);
        a.publish("m");
        pass(100);
        a.declareDown();
        pass(300);

        assertThat(a.confirmed).contains("m");
        assertThat(a.decided().inSync()).doesNotContain(c.id);
    }

    @Test
    void publishersPauseWhileAFollowerInSyncLagsByHalfTheLanesByteLimit() {
        c.store.holdFlushes(true);
        a.publish("x".repeat(7_000));
        assertThat(a.requestCredit()).isDone();

        a.publish("x".repeat(2_000));
        var grant = a.requestCredit();
        assertThat(grant).isNotDone();
    }

    /**
     * The catalog refuses to add a follower to the in-sync set if it lists the proposing leader as down. The parameter
     * is the number of earlier requests that timed out, and whose outcome is therefore unknown.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void afterARefusedAdditionAFollowerIsAwaitedOnlyIfAnEarlierRequestMayStillSucceed(int timeouts) {
        ReplicaSet set = leaveBehindC();
        a.declareDown(a.id, b.id);
        a.timeouts = timeouts;
        adopt(set, c);
        c.store.holdFlushes(true);
        a.publish("m");
        pass(2_000);

        assertThat(a.confirmed).hasSize(1 - timeouts);
    }

    @Test
    void aRequestThatTimesOutIsRepeatedTwiceASecond() {
        a.timeouts = 2;
        links.leave(3);
        pass(900);
        assertThat(a.decided().inSync()).contains(c.id);

        pass(500);
        assertThat(a.decided().inSync()).doesNotContain(c.id);
    }

    @Test
    void anOnlyReplicaConfirmsAfterItsFlushAlsoBeforeItsRestartIsRecorded() {
        Next alone = next();
        alone.leader = new Incarnation(a.id, 0);
        alone.replicas = List.of(a);
        alone.minimum = 1;
        adopt(alone.withInSync(a), a);
        a.store.holdFlushes(true);

        expectConfirmOnlyAfter(200, () -> a.store.holdFlushes(false));
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aMessageThatIsDamagedBeforeAnyFollowerHasItIsNotConfirmed() {
        Next next = next();
        next.epoch = 2;
        ReplicaSet set = next.withInSync(a, b, c);
        adopt(set, a);
        a.publish("damaged", "2");
        assertThat(a.disks.damage("damaged")).isTrue();
        adopt(set, b, c);
        pass(500);

        assertThat(b.flushed()).containsExactly("2");
        assertThat(a.confirmed).doesNotContain("damaged");
    }

    @Test
    void anActionThatWaitsForSafetyRunsOnce() {
        a.publish("1");
        a.node.pageOut();
        pass(100);
        List<Integer> purged = new ArrayList<>();
        a.run(() -> a.running().purge(a.shared.loop, reply -> purged.add(reply.orThrow("q"))));
        pass(100);
        a.publish("2");
        pass(100);
        assertThat(purged).containsExactly(1);
    }

    @Test
    void theCommitTimeIncludesTheWaitForTheSlowestReplica() {
        long before = a.shared.counters.totals().commitMicros();
        c.store.holdFlushes(true);
        expectConfirmOnlyAfter(200, () -> c.store.holdFlushes(false));
        assertThat(a.shared.counters.totals().commitMicros() - before).isBetween(200_000L, 250_000L);
    }
}
