package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients see the same over each version of the queue protocol: 1 is that of 0e52d9b, and 3 that of d75d6c42. */
class LaneVersionsTest extends FailoverScenario {
    private static final Method GET = new Method.BasicGet(Q, false);

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4})
    void aBrokenLaneRequeuesExactlyItsUnsettledDeliveries(int version) {
        cluster.speakQueueProtocol(version);
        cluster.declare(LEADER, Q, false, Map.of());
        fill(7);
        connect(THIRD).call(GET, Method.BasicGetOk.class);
        connect().call(GET, Method.BasicGetOk.class);
        RecordingClient consumer = connect().consume(Q, 0, false);
        consumer.awaitDeliveries(5);
        consumer.send(new Method.BasicAck(2, true));
        consumer.send(new Method.BasicReject(4, false));
        cluster.run(100);

        cluster.breakLanes(STABLE, LEADER);
        cluster.run(2_000);

        assertThat(consumer.failures()).hasSize(1);
        assertThat(drain(Q)).containsExactly("1", "4", "6");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4})
    void onlyRefusedPublishesAreNacked(int version) {
        cluster.speakQueueProtocol(version);
        cluster.declare(LEADER, Q, false, Map.of("x-max-length", 3, "x-overflow", "reject-publish"));
        RecordingClient publisher = connect().confirming().publish(Q, numbers(0, 5), MessageProperties.NONE);
        cluster.run(500);

        assertThat(publisher.failures())
                .containsExactly(new Method.BasicNack(4, false, false), new Method.BasicNack(5, false, false));
        assertThat(drain(Q)).isEqualTo(numbers(0, 3));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void aFetchedMessageStaysWithItsClientAcrossBrokenLanesAndReturnsWhenItsNodeFails(int version) {
        cluster.speakQueueProtocol(version);
        cluster.declareQuorum(Q, Map.of());
        fill(2);
        RecordingClient client = connect(THIRD);
        client.call(GET, Method.BasicGetOk.class);
        client.call(GET, Method.BasicGetOk.class);
        RecordingClient other = connect().consume(Q, 0, true);
        for (int i = 0; i < 2; i++) {
            cluster.breakLanes(THIRD, LEADER);
            cluster.run(3_000);
        }
        client.send(new Method.BasicAck(1, false));
        cluster.run(500);
        assertThat(other.bodies()).isEmpty();

        cluster.crash(THIRD);
        other.awaitDeliveries(1);
        assertThat(other.bodies()).containsExactly("1");
    }
}
