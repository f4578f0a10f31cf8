package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;

import io.jumpmq.amqp.Method;
import io.jumpmq.cluster.ThreeBrokers;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

/** The base of tests with AMQP 0-9-1 clients of one queue in a simulated cluster. */
abstract class FailoverScenario {
    static final String Q = "q";
    static final Method PASSIVE_DECLARE =
            new Method.QueueDeclare(Q, true, false, false, false, false, FieldTable.EMPTY);

    ThreeBrokers cluster;

    @BeforeEach
    void startCluster() throws IOException {
        cluster = new ThreeBrokers();
    }

    RecordingClient connect() {
        return connect(STABLE);
    }

    RecordingClient connect(int node) {
        return new RecordingClient(cluster, node);
    }

    void fill(int messages) {
        connect().confirming().publish(Q, RecordingClient.numbers(0, messages)).awaitConfirms();
    }

    /** Kills the leader before it has seen what the action sends. */
    void loseLeaderDuring(Runnable action) {
        cluster.freeze(LEADER);
        action.run();
        cluster.run(200);
        cluster.crash(LEADER);
    }

    /** Consumes all messages that are ready. */
    List<String> drain(String queue) {
        RecordingClient consumer = connect().consume(queue, 0, true);
        cluster.run(2_000);
        return consumer.bodies();
    }
}
