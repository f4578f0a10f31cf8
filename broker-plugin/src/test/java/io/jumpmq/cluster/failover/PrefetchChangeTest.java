package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of a change to the prefetch limit of a running consumer, which Celery relies on. */
class PrefetchChangeTest extends FailoverScenario {
    private RecordingClient holdingTwo(String product, int node, Map<String, Object> arguments) {
        cluster.declareQuorum(Q, arguments);
        fill(20);
        RecordingClient consumer = new RecordingClient(cluster, node, FieldTable.of(Map.of("product", product)));
        consumer.consume(Q, 2, false).awaitDeliveries(2);
        return consumer;
    }

    private static void setPrefetch(RecordingClient consumer, int count) {
        consumer.send(new Method.BasicQos(0, count, false));
    }

    private void expectDeliveries(RecordingClient consumer, int count) {
        cluster.run(3_000);
        assertThat(consumer.bodies()).isEqualTo(RecordingClient.numbers(0, count));
    }

    @ParameterizedTest
    @ValueSource(ints = {LEADER, STABLE})
    void aRunningConsumersPrefetchCanBeRaisedLoweredAndRemoved(int node) {
        RecordingClient consumer = holdingTwo("py-amqp", node, Map.of());
        setPrefetch(consumer, 5);
        expectDeliveries(consumer, 5);
        setPrefetch(consumer, 1);
        consumer.ackAll();
        expectDeliveries(consumer, 6);
        setPrefetch(consumer, 0);
        expectDeliveries(consumer, 20);
    }

    @Test
    void anElasticQueueAppliesTheChange() {
        RecordingClient consumer = holdingTwo("py-amqp", STABLE, Map.of("x-elastic", true, "x-bucket-prefetch", 0));
        setPrefetch(consumer, 5);
        expectDeliveries(consumer, 5);
    }

    @Test
    void clientsOtherThanPyAmqpKeepTheLimitThatTheySubscribedWith() {
        RecordingClient consumer = holdingTwo("Pika Python Client Library", STABLE, Map.of());
        setPrefetch(consumer, 5);
        expectDeliveries(consumer, 2);
    }

    @Test
    void aNewLeaderAppliesAChangeThatTheOldOneMissed() {
        RecordingClient consumer = holdingTwo("py-amqp", STABLE, Map.of());
        loseLeaderDuring(() -> setPrefetch(consumer, 5));
        cluster.awaitFailover(Q);
        expectDeliveries(consumer, 5);
    }

    @Test
    void aChangeSurvivesABrokenLane() {
        RecordingClient consumer = holdingTwo("py-amqp", THIRD, Map.of());
        cluster.cut(THIRD, LEADER);
        setPrefetch(consumer, 5);
        cluster.run(100);
        cluster.breakLanes(THIRD, LEADER);
        expectDeliveries(consumer, 5);
        assertThat(cluster.isLedBy(Q, LEADER))
                .as("the same leader has resumed the consumer")
                .isTrue();
    }
}
