package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.cluster.failover.RecordingClient.Received;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that only a consumer's failure raises a message's delivery count. The consumers are on another node than the
 * queue's leader.
 */
@Tag("slow")
class ReturnedDeliveriesTest extends FailoverScenario {
    private static final String DEAD = "dead";
    private static final Map<String, Object> PLAIN = Map.of();
    private static final Map<String, Object> ELASTIC =
            Map.of("x-elastic", true, "x-hash-header", "key", "x-outage-detection", false);
    private static final Map<String, Object> RETRY =
            Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 600_000);

    /** Adds the arguments that dead-letter a message at its first failure. */
    private static Map<String, Object> strict(Map<String, Object> kind) {
        Map<String, Object> arguments = new HashMap<>(kind);
        arguments.putAll(
                Map.of("x-delivery-limit", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", DEAD));
        return arguments;
    }

    private void declare(String kind) {
        cluster.declare(STABLE, DEAD, false, Map.of());
        switch (kind) {
            case "plain" -> cluster.declareQuorum(Q, strict(PLAIN));
            case "retry" -> cluster.declareQuorum(Q, strict(RETRY));
            case "elastic" -> cluster.declareQuorum(Q, strict(ELASTIC));
            default -> cluster.declare(LEADER, Q, false, strict(ELASTIC));
        }
    }

    /** Publishes messages whose key is their body. */
    private void publish(String queue, String... bodies) {
        RecordingClient publisher = connect().confirming();
        for (String body : bodies) {
            publisher.publish(
                    queue, List.of(body), SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("key", body))));
        }
        publisher.awaitConfirms();
    }

    private RecordingClient holdThree(int node, Map<String, Object> arguments) {
        publish(Q, "a", "b", "c");
        RecordingClient worker = connect(node).join(Q, arguments);
        worker.awaitDeliveries(3);
        return worker;
    }

    private static Object header(Received delivery, String name) {
        return delivery.content().properties().headers().get(name);
    }

    private void expectUntouched() {
        RecordingClient next = connect().join(Q, Map.of());
        next.awaitDeliveries(3);
        assertThat(next.deliveries).allMatch(Received::redelivered);
        assertThat(next.deliveries)
                .extracting(one -> header(one, "x-delivery-count"))
                .containsOnly(0L);
        assertThat(drain(DEAD)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "retry", "elastic", "classic"})
    void aConnectionThatTheBrokerClosesRaisesNoDeliveryCount(String kind) {
        declare(kind);
        holdThree(THIRD, Map.of()).peer.shutDown();
        expectUntouched();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "classic"})
    void theLossOfTheConsumersNodeRaisesNoDeliveryCount(String kind) {
        declare(kind);
        holdThree(THIRD, Map.of());
        cluster.crash(THIRD);
        expectUntouched();
    }

    @ParameterizedTest
    @CsvSource({"retry, 1", "elastic, 1", "classic, 0"})
    void anOrderlyCloseAfterACancelRaisesNoDeliveryCount(String kind, int channel) {
        declare(kind);
        RecordingClient worker = holdThree(THIRD, Map.of());
        worker.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        worker.peer.send(
                channel,
                channel == 0 ? new Method.ConnectionClose(200, "", 0, 0) : new Method.ChannelClose(200, "", 0, 0));
        expectUntouched();
    }

    @Test
    void aPlainQueueCountsEveryDeliveryOfAClosedChannel() {
        declare("plain");
        RecordingClient worker = holdThree(THIRD, Map.of());
        worker.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        worker.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        assertThat(drain(DEAD)).containsExactlyInAnyOrder("a", "b", "c");
    }

    /**
     * Restarts a worker until it survives, and returns what it has processed.
     *
     * @param isConcurrent whether the fatal message also interrupts the work on earlier deliveries
     */
    private List<String> work(boolean isConcurrent, Consumer<RecordingClient> subscribe) {
        List<String> done = new ArrayList<>();
        for (int deaths = 0; deaths < 10; deaths++) {
            RecordingClient worker = connect(THIRD);
            subscribe.accept(worker);
            if (survives(worker, isConcurrent, done)) {
                return done;
            }
            worker.peer.hangUp();
            cluster.run(200);
        }
        throw new AssertionError("the worker keeps dying; it has processed " + done);
    }

    private boolean survives(RecordingClient worker, boolean isConcurrent, List<String> done) {
        for (cluster.run(200); !worker.deliveries.isEmpty(); cluster.run(200)) {
            if (isConcurrent
                    ? worker.bodies().contains("fatal")
                    : worker.bodies().get(0).equals("fatal")) {
                return false;
            }
            Received next = worker.deliveries.remove(0);
            done.add(next.body());
            worker.send(new Method.BasicAck(next.tag(), false));
        }
        return true;
    }

    private static void subscribe(RecordingClient worker, String queue, String tag) {
        worker.call(RecordingClient.consumeMethod(queue, tag, false, false), Method.BasicConsumeOk.class);
    }

    @ParameterizedTest
    @CsvSource({"retry, 1", "elastic, 1", "classic, 1", "retry, 4", "elastic, 4"})
    void onlyTheMessageThatKillsAConcurrentWorkerIsDeadLettered(String kind, int consumers) {
        declare(kind);
        publish(Q, "a", "b", "c", "fatal", "d", "e", "f");
        List<String> done =
                work(true, worker -> RecordingClient.numbers(0, consumers).forEach(tag -> subscribe(worker, Q, tag)));
        assertThat(done).containsExactlyInAnyOrder("a", "b", "c", "d", "e", "f");
        assertThat(drain(DEAD)).containsExactly("fatal");
    }

    private void declareTwo(String kind) {
        declare(kind);
        cluster.declare(LEADER, "other", false, strict(ELASTIC));
    }

    /**
     * Runs a worker that consumes from two queues, and restarts it whenever it gets the fatal message. It finishes no
     * message before it has seen all that have arrived. Returns what it has processed.
     */
    private List<String> workOnTwoQueues(int seconds, Consumer<RecordingClient> stop, Runnable onStart) {
        List<String> done = new ArrayList<>();
        RecordingClient worker = null;
        for (int step = 0; step < 5 * seconds; step++) {
            if (worker == null) {
                onStart.run();
                worker = connect(THIRD);
                subscribe(worker, Q, "first");
                subscribe(worker, "other", "second");
            }
            cluster.run(200);
            if (worker.bodies().contains("fatal")) {
                stop.accept(worker);
                worker = null;
                cluster.run(6_000);
            } else {
                done.addAll(worker.bodies());
                for (Received one : worker.deliveries) {
                    worker.send(new Method.BasicAck(one.tag(), false));
                }
                worker.deliveries.clear();
            }
        }
        return done;
    }

    @ParameterizedTest
    @CsvSource({"elastic, false", "retry, false", "elastic, true"})
    void aMessageThatKillsItsWorkerFailsNoMessageOfAnotherQueue(String kind, boolean stopsInOrder) {
        declareTwo(kind);
        publish(Q, "fatal");
        publish("other", "a");
        Consumer<RecordingClient> inOrder = worker -> {
            List.of("first", "second").forEach(tag -> worker.send(new Method.BasicCancel(tag, false)));
            for (Received one : List.copyOf(worker.deliveries)) {
                worker.send(new Method.BasicReject(one.tag(), true));
                cluster.run(100);
            }
            worker.peer.hangUp();
        };

        assertThat(workOnTwoQueues(30, stopsInOrder ? inOrder : worker -> worker.peer.hangUp(), () -> {}))
                .containsExactly("a");
        assertThat(drain(DEAD)).containsExactly("fatal");
    }

    @Test
    void aNewFatalMessageOfAPlainQueueDoesNotFailTheSuspectOfAnother() {
        declareTwo("plain");
        publish("other", "a");
        AtomicInteger starts = new AtomicInteger();
        Runnable feed = () -> {
            if (starts.incrementAndGet() <= 4) {
                publish(Q, "fatal");
            }
        };

        assertThat(workOnTwoQueues(5, worker -> worker.peer.hangUp(), feed)).containsExactly("a");
        assertThat(drain(DEAD)).containsOnly("fatal");
    }

    @Test
    void aFatalMessageIsGivenUpAlthoughItsWorkerAlwaysHasWorkFromAnotherQueue() {
        declareTwo("elastic");
        publish(Q, "fatal");
        AtomicInteger starts = new AtomicInteger();
        List<String> done = workOnTwoQueues(
                120, worker -> worker.peer.hangUp(), () -> publish("other", "a" + starts.incrementAndGet()));

        assertThat(done).hasSize(starts.get());
        assertThat(drain(DEAD)).containsExactly("fatal");
    }

    @ParameterizedTest
    @ValueSource(strings = {"retry", "elastic", "classic"})
    void aWorkersFirstCrashRaisesNoDeliveryCountAndSlowsNoConsumer(String kind) {
        declare(kind);
        holdThree(THIRD, Map.of()).peer.hangUp();
        cluster.run(200);

        RecordingClient next = connect().join(Q, Map.of());
        cluster.run(200);
        assertThat(next.bodies()).containsExactly("a", "b", "c");
        assertThat(next.deliveries)
                .extracting(one -> header(one, "x-delivery-count"))
                .containsOnly(0L);
    }

    @ParameterizedTest
    @CsvSource({"retry, b c, ''", "elastic, b c, a", "classic, b c, a", "plain, '', a b c"})
    void aTimeoutFromAConsumerArgumentCountsAsANackOfTheOldestDelivery(String kind, String delivered, String dead) {
        declare(kind);
        RecordingClient worker = holdThree(THIRD, Map.of("x-consumer-timeout", 1_000));
        cluster.run(1_000);
        worker.peer.tick();
        cluster.await("the timeout", () -> !worker.failures().isEmpty());
        assertThat(String.join(" ", drain(Q))).isEqualTo(delivered);
        assertThat(String.join(" ", drain(DEAD))).isEqualTo(dead);
    }

    @Test
    void anInvalidTimeoutOfAConsumerClosesItsChannel() {
        declare("plain");
        FieldTable arguments = FieldTable.of(Map.of("x-consumer-timeout", -1));
        Method consume = new Method.BasicConsume(Q, "c", false, false, false, false, arguments);
        assertThat(connect().call(consume, Method.ChannelClose.class).replyText())
                .contains("an integer from 0");
    }

    @Test
    void withDelayedRetryARecoverRaisesTheAcquiredCountButNotTheDeliveryCount() {
        cluster.declareQuorum(Q, Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 10));
        publish(Q, "a");
        RecordingClient worker = connect().join(Q, Map.of());
        worker.awaitDeliveries(1);
        worker.send(new Method.BasicRecover(true));
        worker.awaitDeliveries(2);
        worker.send(new Method.BasicReject(2, true));
        worker.awaitDeliveries(3);
        assertThat(worker.deliveries)
                .extracting(one -> header(one, "x-delivery-count"))
                .containsExactly(0L, null, 1L);
        assertThat(worker.deliveries)
                .extracting(one -> header(one, "x-acquired-count"))
                .containsExactly(null, 1L, 2L);
    }
}
