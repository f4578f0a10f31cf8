package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A worker's copy of a delivery is a new message on any node, and every second attempt is a duplicate. */
@Tag("slow")
class CopyMarkTest extends FailoverScenario {
    private static final String ID = "x-deduplication-header";
    private static final Map<String, Object> WINDOW = Map.of("x-deduplication-window", 3_600_000);
    private static final MessageProperties JOB = SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of(ID, "17")));

    /** Publishes on a connection of its own, to a node that no worker uses. */
    private void publish(String queue, String body, MessageProperties properties) {
        connect(THIRD).confirming().publish(queue, List.of(body), properties).awaitConfirms();
    }

    private static MessageProperties delivered(RecordingClient worker, int count) {
        worker.awaitDeliveries(count);
        return worker.deliveries.get(count - 1).content().properties();
    }

    @ParameterizedTest(name = "automatic acknowledgement: {0}")
    @ValueSource(booleans = {false, true})
    void eachRetryArrivesOnce(boolean noAck) {
        cluster.declareQuorum(Q, WINDOW);
        RecordingClient worker = connect().consume(Q, 0, noAck);
        publish(Q, "job", JOB);

        for (int retry = 1; retry <= 2; retry++) {
            MessageProperties copy = delivered(worker, retry);
            publish(Q, "the publisher's second attempt", JOB.with(JOB.headers().with("traceparent", retry)));
            publish(Q, "retry " + retry, copy);
            publish(Q, "the worker's second attempt", copy);
        }
        cluster.run(500);

        assertThat(worker.bodies()).containsExactly("job", "retry 1", "retry 2");
    }

    @Test
    void aRedeliveryByANewLeaderYieldsTheSameCopy() {
        cluster.declareQuorum(Q, WINDOW);
        RecordingClient worker = connect().consume(Q, 1, false);
        publish(Q, "job", JOB);
        publish(Q, "retry", delivered(worker, 1));

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        worker.send(new Method.BasicReject(1, true));
        publish(Q, "the same retry", delivered(worker, 2));
        worker.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);

        assertThat(drain(Q)).containsExactly("job", "retry");
    }

    @Test
    void aCopyStaysNewOnItsWayThroughAQueueWithoutAWindow() {
        cluster.declareQuorum(Q, WINDOW);
        cluster.declare(THIRD, "retry", false, Map.of());
        RecordingClient worker = connect().consume(Q, 0, true);
        publish(Q, "job", JOB);

        publish("retry", "retry", delivered(worker, 1));
        publish(Q, "retry", delivered(connect().consume("retry", 0, true), 1));
        cluster.run(500);

        assertThat(worker.bodies()).containsExactly("job", "retry");
    }

    @Test
    void anOutputWithItsOwnIdIsComparedByThatIdAlone() {
        cluster.declareQuorum(Q, WINDOW);
        cluster.declare(THIRD, "billed", false, WINDOW);
        RecordingClient worker = connect().consume(Q, 0, true);
        publish(Q, "job", JOB);

        for (int attempt = 1; attempt <= 2; attempt++) {
            MessageProperties input = delivered(worker, attempt);
            publish("billed", "output " + attempt, input.with(input.headers().with(ID, "17/billed")));
            publish(Q, "retry", input);
        }

        assertThat(drain("billed")).containsExactly("output 1");
    }
}
