package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In the type elastic, the consumer timeout concerns a message. The consumers are on another node than the leader. */
class MessageTimeoutTest extends FailoverScenario {
    private static final String DEAD = "dead";
    private static final Map<String, Object> LETTERING =
            Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", DEAD);
    private static final int TIMEOUT_SECONDS = 3;

    private RecordingClient publisher;
    private int healthy;

    private void declare(Map<String, Object> more) {
        cluster.declare(STABLE, DEAD, false, Map.of());
        Map<String, Object> arguments = new HashMap<>(more);
        arguments.putAll(Map.of(
                "x-queue-type", "elastic", "x-hash-header", "key", "x-consumer-timeout", TIMEOUT_SECONDS * 1_000));
        cluster.declare(LEADER, Q, false, arguments);
        publisher = connect(LEADER);
    }

    private void publish(String key) {
        publisher.publish(Q, List.of(key), SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("key", key))));
    }

    /** Runs a worker with many handlers, of which those with the key "hang" never finish. */
    private void runPool(RecordingClient worker, int seconds) {
        for (int second = 0; second < seconds; second++) {
            int before = worker.deliveries.size();
            publish("key" + healthy++);
            cluster.run(1_000);
            worker.deliveries.stream()
                    .skip(before)
                    .filter(one -> !one.body().equals("hang"))
                    .forEach(one -> worker.send(new Method.BasicAck(one.tag(), false)));
            worker.peer.tick();
        }
    }

    private RecordingClient hangOnce(Map<String, Object> arguments) {
        declare(arguments);
        RecordingClient worker = connect(THIRD).consume(Q, 20, false);
        publish("hang");
        return worker;
    }

    @Test
    void aWorkerThatStillAcknowledgesStaysAndTheMessageIsDeadLetteredAtItsSecondTimeout() {
        RecordingClient worker = hangOnce(LETTERING);
        runPool(worker, 16);

        assertThat(worker.failures()).isEmpty();
        assertThat(worker.bodies()).filteredOn("hang"::equals).hasSize(2);
        assertThat(drain(DEAD)).containsExactly("hang");
    }

    @Test
    void withoutADeadLetterExchangeTheMessageStaysEvenIfTheQueueDropsMessagesAtALimit() {
        RecordingClient worker = hangOnce(Map.of("x-on-delivery-limit", "dead-letter"));
        runPool(worker, 20);

        assertThat(worker.bodies()).filteredOn("hang"::equals).hasSize(2);
        assertThat(worker.call(PASSIVE_DECLARE, Method.QueueDeclareOk.class).messageCount())
                .isOne();
    }

    @Test
    void underALimitThatTheUserHasSetATimeoutIsOneFailure() {
        Map<String, Object> arguments = new HashMap<>(LETTERING);
        arguments.put("x-delivery-limit", 2);
        RecordingClient worker = hangOnce(arguments);
        runPool(worker, 22);

        assertThat(worker.bodies()).filteredOn("hang"::equals).hasSize(3);
        assertThat(drain(DEAD)).containsExactly("hang");
    }

    @Test
    void aLateAcknowledgementNeitherClosesTheChannelNorSettlesTheRetry() {
        RecordingClient worker = hangOnce(LETTERING);
        runPool(worker, 7);
        assertThat(worker.bodies()).filteredOn("hang"::equals).hasSize(2);

        worker.send(new Method.BasicAck(1, false));
        runPool(worker, 5);

        assertThat(worker.failures()).isEmpty();
        assertThat(drain(DEAD)).containsExactly("hang");
    }

    @Test
    void deliveriesDoNotTimeOutWhileTheyWaitInThePrefetchOfAWorkerThatMakesProgress() {
        declare(LETTERING);
        RecordingClient worker = connect(THIRD).consume(Q, 0, false);
        RecordingClient.numbers(0, 12).forEach(this::publish);
        worker.awaitDeliveries(12);
        // Two handlers, of which the second finishes first.
        for (int tag = 1; tag <= 12; tag++) {
            cluster.run(1_000);
            worker.peer.tick();
            worker.send(new Method.BasicAck(tag % 2 == 1 ? tag + 1 : tag - 1, false));
        }
        cluster.run(3_000);

        assertThat(worker.failures()).isEmpty();
        assertThat(worker.deliveries).hasSize(12);
    }

    @Test
    void aWorkerThatHasStoppedAtAMessageLosesAllItsDeliveriesAndOnlyThatOneFails() {
        declare(LETTERING);
        List.of("a", "hang", "b").forEach(this::publish);
        RecordingClient worker = connect(THIRD).consume(Q, 20, false);
        worker.awaitDeliveries(3);
        worker.send(new Method.BasicAck(1, false));
        cluster.run(TIMEOUT_SECONDS * 1_000 + 100);
        worker.peer.tick();
        cluster.await("the timeout", () -> !worker.failures().isEmpty());

        RecordingClient next = connect().consume(Q, 20, false);
        next.awaitDeliveries(2);
        assertThat(next.bodies()).containsExactly("b", "hang");
        assertThat(next.deliveries)
                .extracting(one -> one.content().properties().headers().get("x-delivery-count"))
                .containsExactly(0L, 1L);
    }

    /** Publishes the key "hang" with these headers, of which "eta" is replaced by the time after the countdown. */
    private void publishWithCountdown(Map<String, Object> more, int seconds) {
        long dueMillis = cluster.node(THIRD).loops().get(0).wallMillis() + seconds * 1_000L;
        Map<String, Object> headers = new HashMap<>(more);
        headers.put("key", "hang");
        headers.putIfAbsent(
                "eta",
                Instant.ofEpochMilli(dueMillis).atOffset(ZoneOffset.ofHours(2)).toString());
        publisher.publish(Q, List.of("hang"), SimulatedClient.PERSISTENT.with(FieldTable.of(headers)));
    }

    private void idle(RecordingClient worker, int seconds) {
        for (int second = 0; second < seconds; second++) {
            cluster.run(1_000);
            worker.peer.tick();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theTimeoutOfACeleryTaskRunsFromTheEndOfItsCountdown(boolean isBusy) {
        declare(LETTERING);
        RecordingClient worker = connect(THIRD).consume(Q, 20, false);
        publishWithCountdown(Map.of("task", "charge"), 20);
        if (isBusy) {
            runPool(worker, 22);
        } else {
            idle(worker, 22);
        }
        assertThat(worker.failures()).isEmpty();
        assertThat(worker.bodies()).filteredOn("hang"::equals).hasSize(1);

        runPool(worker, 6);

        assertThat(worker.bodies()).filteredOn("hang"::equals).hasSize(2);
    }

    @Test
    void aTaskThatIsDueDoesNotTimeOutWhileItWaitsBehindEarlierDeliveries() {
        declare(LETTERING);
        RecordingClient worker = connect(THIRD).consume(Q, 20, false);
        publishWithCountdown(Map.of("task", "charge"), 2);
        RecordingClient.numbers(0, 10).forEach(this::publish);
        worker.awaitDeliveries(11);
        for (int tag = 2; tag <= 11; tag++) {
            idle(worker, 1);
            worker.send(new Method.BasicAck(tag, false));
        }

        assertThat(worker.failures()).isEmpty();
        assertThat(worker.deliveries).hasSize(11);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "tomorrow", "+999999999-01-01T00:00:00Z"})
    void anEtaThatIsNoTimeOrNotOfATaskPostponesNothing(String eta) {
        declare(LETTERING);
        RecordingClient worker = connect(THIRD).consume(Q, 20, false);
        publishWithCountdown(eta.isEmpty() ? Map.of() : Map.of("task", "charge", "eta", eta), 60);
        runPool(worker, 16);

        assertThat(worker.failures()).isEmpty();
        assertThat(drain(DEAD)).containsExactly("hang");
    }
}
