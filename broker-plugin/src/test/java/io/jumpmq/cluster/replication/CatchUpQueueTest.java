package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How the catch-ups of several queues share the lane from {@link #a} to {@link #b}. */
class CatchUpQueueTest extends ThreeReplicas {
    private final List<ReplicaUnderTest> leaders = new ArrayList<>();
    private final List<ReplicaUnderTest> followers = new ArrayList<>();

    /** Adds a queue whose follower lacks one message. */
    private void addQueue(String name) {
        ReplicaUnderTest leader = new ReplicaUnderTest(a, name);
        ReplicaUnderTest follower = new ReplicaUnderTest(b, name);
        Next next = next();
        next.replicas = List.of(leader, follower);
        next.minimum = 1;
        ReplicaSet set = next.withInSync(leader);
        leader.adopt(set);
        leader.resumeOrigins();
        leader.publish("m");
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
}
