package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.NodeAvailability;
import io.jumpmq.broker.catalog.ReplicaSet;
import io.jumpmq.broker.queue.Progress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a leader confirms, and which followers it waits for. */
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
    void aConfirmWaitsForEachFlush(int replica) {
        a.publish("earlier");
        pass(100);
        all.get(replica).store.holdFlushes(true);

        expectConfirmOnlyAfter(200, () -> all.get(replica).store.holdFlushes(false));
    }

    @Test
    void aPurgeWaitsForTheFlushOfItsDeletions() {
        a.publish("1", "2");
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
    void aConfirmWaitsForTheMinimumToBeInSync() {
        adopt(next().withInSync(a), a, b, c);

        expectConfirmOnlyAfter(200, () -> adopt(a.decided(), a, b, c));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConfirmWaitsUntilAMajorityKnowsThatNoCandidateIsLeft(boolean leaderKnows) {
        Next next = next();
        next.generationOfC = 2;
        next.candidates = List.of(new ReplicaSet.Candidate(c.id, Progress.NONE, false));
        adopt(next.withInSync(a, b), a, b);
        adopt(a.decided(), leaderKnows ? a : b);

        expectConfirmOnlyAfter(200, () -> adopt(a.decided(), a, b));
    }

    @Test
    void aRemovalCountsWhenAMajorityOfThoseThatStayKnowsIt() {
        ReplicaSet without = next().withInSync(a, b);
        adopt(without, a, c);

        expectConfirmOnlyAfter(200, () -> adopt(without, b));
    }

    @Test
    void aSlowFollowerIsAwaitedUntilItsRemovalIsAdopted() {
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
    void aSlowFollowerReturnsAfterItsProbation() {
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
    void aFollowerIsNotProposedWhileItLacksASafeRecord() {
        NodeAvailability up = a.node.broker().catalog().cluster().availability();
        a.apply(new Change.AvailabilityChanged(new NodeAvailability(1, List.of(c.id), List.of(), List.of())));
        adopt(next().withInSync(a, b), a, b);
        c.store.holdFlushes(true);
        a.publish("m");
        pass(100);
        a.apply(new Change.AvailabilityChanged(up));
        pass(300);

        assertThat(a.confirmed).contains("m");
        assertThat(a.decided().inSync()).doesNotContain(c.id);
    }

    @Test
    void publishersPauseWhileAFollowerInSyncIsHalfAWindowBehind() {
        c.store.holdFlushes(true);
        a.publish("x".repeat(7_000));
        assertThat(a.running().isThrottled()).isFalse();

        a.publish("x".repeat(2_000));
        assertThat(a.running().isThrottled()).isTrue();
    }
}
