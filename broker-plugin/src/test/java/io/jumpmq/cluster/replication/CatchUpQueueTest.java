package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.runtime.ReplicationStatus.State;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How the catch-ups of several queues share the lane from {@link #a} to {@link #b}. */
class CatchUpQueueTest extends ThreeReplicas {
    private final List<ReplicaUnderTest> leaders = new ArrayList<>();
    private final List<ReplicaUnderTest> followers = new ArrayList<>();

    /** Adds a queue whose follower lacks one message. */
    private void addQueue(String name) {
        addQueue(name, 1, "m");
    }

    /** With a minimum of 2, its confirms wait for the follower. */
    private void addQueue(String name, int minimum, String... bodies) {
        ReplicaUnderTest leader = new ReplicaUnderTest(a, name);
        ReplicaUnderTest follower = new ReplicaUnderTest(b, name);
        Next next = next();
        next.replicas = List.of(leader, follower);
        next.minimum = minimum;
        ReplicaSet set = next.withInSync(leader);
        leader.adopt(set);
        leader.resumeOrigins();
        leader.publish(bodies);
        follower.adopt(set);
        leaders.add(leader);
        followers.add(follower);
    }

    @Test
    void aWaitingCatchUpGoesOnWhenTheQueuesAheadOfItAreDeletedDuringTheirReads() {
        a.shared.catchUpRate.limit(1_000);
        a.shared.catchUpRate.sent(500, 0, 0, a.shared.loop.nowMillis()); // No read begins for half a second.
        for (int i = 0; i < 5; i++) {
            addQueue("q" + i);
        }
        a.store.holdReads(true);
        pass(600);
        leaders.subList(0, 4).forEach(leader -> leader.run(leader.replica::drop));
        assertThat(followers.get(4).flushed()).isEmpty();

        a.store.holdReads(false);
        pass(100);
        assertThat(followers.get(4).flushed()).containsExactly("m");
    }

    @Test
    void aCatchUpThatConfirmsWaitForPassesOneThatWaitsForTheRate() {
        a.shared.catchUpRate.limit(1_000);
        a.shared.catchUpRate.sent(5_000, 0, 0, a.shared.loop.nowMillis());
        addQueue("waits");
        addQueue("urgent", 2, "m");
        pass(100);

        assertThat(followers.get(0).flushed()).isEmpty();
        assertThat(followers.get(1).flushed()).containsExactly("m");
    }

    @Test
    void aCatchUpGoesOnAfterEachPauseForTheRate() {
        a.shared.catchUpRate.limit(10_000);
        addQueue("long", 1, Collections.nCopies(8, "x".repeat(1_000)).toArray(String[]::new));

        assertThat(millisUntil(() -> followers.get(0).flushed().size() == 8)).isBetween(500L, 1_500L);
    }

    @Test
    void atMostFourReadsRunAtOnce() {
        a.shared.catchUpRate.limit(1_000);
        a.shared.catchUpRate.sent(500, 0, 0, a.shared.loop.nowMillis());
        for (int i = 0; i < 5; i++) {
            addQueue("q" + i);
        }
        a.store.holdReads(true);
        pass(600);
        a.store.holdReads(false);
        pass(40);

        // The four reads have used up the rate, so the fifth waits.
        assertThat(followers).map(follower -> follower.flushed().size()).containsExactly(1, 1, 1, 1, 0);
    }

    @Test
    void duringADiskAlarmASmallCatchUpThatAQueueNeedsPassesTheOthers() {
        raiseDiskAlarms(b);
        addQueue("not needed");
        addQueue("small", 2, "1", "2", "3", "4", "5");
        addQueue("large", 2, "x".repeat(LIMITS.laneBytes() + 1));
        pass(1_000);

        assertThat(followers).extracting(follower -> follower.flushed().size()).containsExactly(0, 5, 0);
    }

    @Test
    void catchUpsThatDoNotFitOnAFullDiskDoNotKeepAnEmptiedQueueWaiting() {
        fillDisks(b);
        String body = "x".repeat(7_000);
        addQueue("emptied", 2, body, body, body);
        addQueue("does not fit", 2, body, body);
        addQueue("nor does this", 2, body, body);
        pass(10_000);
        assertThat(replicasInSync()).containsExactly(1, 1, 1);

        leaders.get(0).purge();
        pass(10_000);
        assertThat(replicasInSync()).containsExactly(2, 1, 1);

        b.disks.fillMessageDisk(false);
        pass(10_000);
        assertThat(replicasInSync()).containsExactly(2, 2, 2);
        assertThat(followers).extracting(follower -> follower.flushed().size()).containsExactly(0, 2, 2);
    }

    @Test
    void aFollowerInSyncKeepsTheMessagesThatWaitForItsDisk() {
        fillDisks(b, c);
        a.publish("x".repeat(7_000), "y".repeat(7_000), "z".repeat(7_000));
        pass(10_000);

        assertThat(List.of(b, c))
                .filteredOn(follower -> a.decided().inSync().contains(follower.id))
                .extracting(follower -> a.statusOf(follower).state())
                .containsOnly(State.FOLLOWING);
    }

    private List<Integer> replicasInSync() {
        return leaders.stream().map(leader -> leader.decided().inSync().size()).toList();
    }
}
