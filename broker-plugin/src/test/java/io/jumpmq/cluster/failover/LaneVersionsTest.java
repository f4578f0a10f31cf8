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

/**
 * Tests that clients see the same behaviour with each version of the protocol between nodes. Version 6 is that of release 0.4.0.
 */
class LaneVersionsTest extends FailoverScenario {
    private static final Method GET = new Method.BasicGet(Q, false);

    @ParameterizedTest
    @ValueSource(ints = {6, 7})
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
    @ValueSource(ints = {6, 7})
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
    @ValueSource(ints = {6, 7})
    void everyKindOfRequeueReachesAnOlderLeader(int version) {
        cluster.speakQueueProtocol(version);
        cluster.declare(LEADER, Q, false, Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 10));
        fill(3);
        RecordingClient stopping = connect(THIRD).consume(Q, 0, false);
        stopping.awaitDeliveries(3);
        stopping.send(new Method.BasicNack(3, true, true));
        stopping.awaitDeliveries(6);
        stopping.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        stopping.send(new Method.BasicNack(6, true, true));

        // The consumer dies twice while it holds several deliveries, and then while it holds one. Each death requeues
        // with a different reason.
        for (int prefetch : new int[] {0, 0, 1}) {
            RecordingClient dying = connect(THIRD).consume(Q, prefetch, false);
            dying.awaitDeliveries(1);
            cluster.run(200);
            dying.peer.hangUp();
            cluster.run(200);
        }

        assertThat(drain(Q)).containsExactlyInAnyOrder("0", "1", "2");
        assertThat(stopping.failures()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 7})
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
