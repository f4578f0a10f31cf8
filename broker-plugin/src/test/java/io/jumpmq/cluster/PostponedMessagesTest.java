package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A new leader does not send its followers the postponed messages that they already have. */
class PostponedMessagesTest extends ReplicationScenario {
    private static final int MESSAGES = 200;
    private static final int MILLIS = 40_000;

    private void postponeAll() throws IOException {
        start(3, Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 100, "x-delayed-retry-max", MILLIS));
        publish(leader, MESSAGES);
        QueueClient worker = hold(leader, MESSAGES);
        List.copyOf(worker.held()).forEach(delivery -> worker.handBack(delivery, "postpone", MILLIS));
        cluster.run(500);
        worker.close();
        cluster.run(500);
        assertThat(stored(otherFollower)).filteredOn(Stored::annotated).hasSize(MESSAGES);
    }

    private static long written(ClusteredNode node) {
        return node.store().messages().figures().messages().written();
    }

    /** How many messages a follower stores from a change of the leader up to the next confirm, without the confirmed one. */
    private long resentTo(ClusteredNode node, Runnable change) {
        long before = written(node);
        change.run();
        publish(node, 1);
        assertThat(isInSync(node)).isTrue();
        return written(node) - before - 1;
    }

    /** Lets the messages become due, because the check after each test consumes them. */
    private void awaitDue() {
        cluster.run(MILLIS);
    }

    @Test
    void aTransferSendsNoneAgain() throws IOException {
        postponeAll();
        assertThat(resentTo(otherFollower, () -> handOver(follower))).isZero();
        awaitDue();
    }

    @Test
    void aFailoverSendsNoneAgain() throws IOException {
        postponeAll();
        assertThat(resentTo(otherFollower, () -> {
                    faults.crash(leader);
                    awaitFailover();
                }))
                .isZero();
        awaitDue();
    }

    @Test
    void aRestartedNodeIsSentNoneAndSendsNoneAsTheLeader() throws IOException {
        postponeAll();
        faults.crash(follower);
        cluster.run(500);
        faults.start(follower);
        cluster.await("the follower's return", () -> follower.hasBegun() && cluster.isSettled(queue));
        assertThat(written(follower)).isZero();
        assertThat(resentTo(otherFollower, () -> handOver(follower))).isZero();
        awaitDue();
    }
}
