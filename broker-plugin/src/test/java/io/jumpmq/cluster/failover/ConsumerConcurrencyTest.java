package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.leader.LeaderConsumers;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A consumer's {@code x-concurrency} reaches each leader of its elastic queue. */
class ConsumerConcurrencyTest extends FailoverScenario {
    private static final Map<String, Object> ELASTIC = Map.of("x-elastic", true);

    private RecordingClient join(int node, Object concurrency) {
        return connect(node).join(Q, Map.of("x-concurrency", concurrency));
    }

    private List<Integer> concurrenciesAt(int node) {
        cluster.run(2_000);
        return LeaderConsumers.concurrencies(cluster.node(node).broker(), Q);
    }

    @Test
    void theLeaderGetsTheValueFromItsOwnNodeAndFromOthers() {
        cluster.declare(LEADER, Q, false, ELASTIC);
        join(LEADER, 1);
        join(STABLE, "20");
        join(THIRD, 65_535L);
        connect(THIRD).join(Q, Map.of());

        assertThat(concurrenciesAt(LEADER)).containsExactly(0, 1, 20, 65_535);
    }

    @Test
    void theValueSurvivesABrokenLaneAFailoverAndALeaderTransfer() throws IOException {
        cluster.declareQuorum(Q, ELASTIC);
        join(STABLE, 8);
        join(THIRD, 50);
        connect(THIRD).join(Q, Map.of());

        cluster.breakLanes(THIRD, LEADER);
        assertThat(concurrenciesAt(LEADER)).containsExactly(0, 8, 50);

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        assertThat(concurrenciesAt(cluster.isLedBy(Q, STABLE) ? STABLE : THIRD)).containsExactly(0, 8, 50);

        restartAndLead();
        assertThat(concurrenciesAt(LEADER)).containsExactly(0, 8, 50);
    }

    @Test
    void theValueFollowsAQueueThatMovesToAnotherNode() {
        cluster.declare(LEADER, Q, false, ELASTIC);
        join(STABLE, 8);

        cluster.beginMove(Q, THIRD);

        cluster.await("the move", () -> !concurrenciesAt(THIRD).isEmpty());
        assertThat(concurrenciesAt(THIRD)).containsExactly(8);
    }

    private void restartAndLead() throws IOException {
        cluster.start(LEADER);
        cluster.await(
                "three replicas",
                () -> cluster.queue(STABLE, Q).replicas().inSync().size() == 3);
        cluster.beginHandOver(Q, LEADER);
        cluster.await("the hand-over", () -> cluster.isLedBy(Q, LEADER));
    }
}
