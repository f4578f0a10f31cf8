package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A queue's limits hold for the consumers of all nodes together, and across a change of leader. */
class DeliveryLimitsFailoverTest extends FailoverScenario {
    private List<RecordingClient> consumers = List.of();

    private void start(Map<String, Object> arguments, boolean noAck) {
        cluster.declareQuorum(Q, arguments);
        consumers = List.of(connect(STABLE).consume(Q, 0, noAck), connect(THIRD).consume(Q, 0, noAck));
        fill(1_000);
    }

    private int deliveriesAfter(long millis) {
        cluster.run(millis);
        return consumers.stream().mapToInt(client -> client.deliveries.size()).sum();
    }

    @Test
    void deliveriesThatConsumersKeepCountForTheNewLeader() {
        start(Map.of("x-max-unacked", 6), false);
        assertThat(deliveriesAfter(1_000)).isEqualTo(6);
        cluster.crash(LEADER);
        assertThat(deliveriesAfter(20_000)).isEqualTo(6);

        RecordingClient first = consumers.get(0);
        first.send(new Method.BasicAck(first.deliveries.get(0).tag(), false));
        assertThat(deliveriesAfter(1_000)).isEqualTo(7);
    }

    @Test
    void theNewLeaderKeepsTheRate() {
        start(Map.of("x-delivery-rate", "20/s"), true);
        int before = deliveriesAfter(1_000);
        assertThat(deliveriesAfter(5_000) - before).isBetween(95, 101);
        cluster.crash(LEADER);
        before = deliveriesAfter(20_000);
        assertThat(deliveriesAfter(5_000) - before).isBetween(95, 101);
    }
}
