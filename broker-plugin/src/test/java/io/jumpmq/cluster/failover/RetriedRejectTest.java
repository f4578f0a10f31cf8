package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With {@code x-on-reject=retry}, a reject without requeue is a failure. The consumer is on another node than the leader. */
class RetriedRejectTest extends FailoverScenario {
    private RecordingClient consumer;

    private void declare(int delayMillis, Map<String, Object> more) {
        Map<String, Object> arguments = new HashMap<>(more);
        arguments.putAll(
                Map.of("x-on-reject", "retry", "x-delayed-retry-type", "all", "x-delayed-retry-min", delayMillis));
        cluster.declareQuorum(Q, arguments);
    }

    /** Expects exactly one delivery, with this body, and returns its tag. */
    private long receive(String body) {
        consumer.awaitDeliveries(1);
        assertThat(consumer.bodies()).containsExactly(body);
        return consumer.deliveries.remove(0).tag();
    }

    private void expectNothing(long millis) {
        cluster.run(millis);
        assertThat(consumer.bodies()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNackOrRejectIsDelayedAndCountsTowardsTheLimit(boolean isElastic) {
        cluster.declareQuorum("dead", Map.of());
        declare(
                2_000,
                Map.of(
                        "x-elastic",
                        isElastic,
                        "x-delivery-limit",
                        1,
                        "x-dead-letter-exchange",
                        "",
                        "x-dead-letter-routing-key",
                        "dead"));
        fill(1);
        consumer = connect().consume(Q, 1, false);

        consumer.send(new Method.BasicNack(receive("0"), true, false));
        expectNothing(1_900);
        consumer.send(new Method.BasicReject(receive("0"), false));
        expectNothing(5_000);
        assertThat(drain("dead")).containsExactly("0");
    }

    @Test
    void aTransactionCommitsARejectAndTheMessageReturns() {
        declare(2_000, Map.of());
        fill(1);
        consumer = connect().consume(Q, 1, false);
        consumer.call(new Method.TxSelect(), Method.TxSelectOk.class);

        consumer.send(new Method.BasicReject(receive("0"), false));
        consumer.call(new Method.TxCommit(), Method.TxCommitOk.class);

        expectNothing(1_000);
        receive("0");
    }

    @Test
    void aNewLeaderAppliesTheAcknowledgementOfARetryAndNotTheEarlierReject() {
        declare(1, Map.of("x-elastic", true));
        fill(2);
        consumer = connect().consume(Q, 1, false);
        long first = receive("0");
        cluster.freeze(THIRD); // No settlement becomes safe before the failover.
        consumer.send(new Method.BasicReject(first, false));
        long retry = receive("0");

        loseLeaderDuring(() -> consumer.send(new Method.BasicAck(retry, false)));
        cluster.thaw(THIRD);

        receive("1");
    }

    @Test
    void anOutageCostsNoMessage() {
        declare(
                200,
                Map.of("x-elastic", true, "x-hash-header", "key", "x-delivery-limit", 1, "x-outage-detection", true));
        List<String> bodies = RecordingClient.numbers(0, 8);
        RecordingClient publisher = connect().confirming();
        bodies.forEach(body -> publisher.publish(
                Q, List.of(body), SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("key", body)))));
        publisher.awaitConfirms();
        consumer = connect().consume(Q, 10, false);
        for (int round = 0; round < 200; round++) {
            consumer.deliveries.forEach(one -> consumer.send(new Method.BasicReject(one.tag(), false)));
            consumer.deliveries.clear();
            cluster.run(100);
        }

        consumer.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        RecordingClient next = connect().consume(Q, 0, true);
        cluster.run(10_000);
        assertThat(next.bodies()).containsExactlyInAnyOrderElementsOf(bodies);
    }
}
