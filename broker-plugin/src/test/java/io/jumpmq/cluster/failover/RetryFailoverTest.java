package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.StuckKeys;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Delayed retries and paused keys across a change of leader. The consumer is on another node than the leader. */
@Tag("slow")
class RetryFailoverTest extends FailoverScenario {
    private static final Map<String, Object> RETRYING = Map.of(
            "x-elastic",
            true,
            "x-hash-header",
            "key",
            "x-delayed-retry-type",
            "all",
            "x-delayed-retry-min",
            "2000",
            "x-delivery-limit",
            "1",
            "x-on-delivery-limit",
            "pause");

    private RecordingClient consumer;

    /** Publishes messages whose key is the first letter of the body. */
    private void publish(String... bodies) {
        RecordingClient publisher = connect().confirming();
        for (String body : bodies) {
            FieldTable headers = FieldTable.of(Map.of("key", body.substring(0, 1)));
            publisher.publish(Q, List.of(body), SimulatedClient.PERSISTENT.with(headers));
        }
        publisher.awaitConfirms();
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

    private interface Request<R> {
        void send(KeyOperations keys, Loop loop, Receiver<QueueReply<R>> answer);
    }

    private void act(Action action, String key) {
        ask((keys, loop, answer) -> keys.act(loop, action, key.getBytes(UTF_8), KeyOperations.ANY_POSITION, answer));
    }

    private void pauseFor(String key, long millis) {
        ask((keys, loop, answer) -> keys.pauseFor(loop, key.getBytes(UTF_8), millis, answer));
    }

    private static Request<Outcome> skip(String key) {
        return (keys, loop, answer) ->
                keys.act(loop, Action.SKIP, key.getBytes(UTF_8), KeyOperations.ANY_POSITION, answer);
    }

    private void ask(Request<Outcome> request) {
        expect(Outcome.DONE, send(request));
    }

    private void expect(Outcome outcome, List<QueueReply<Outcome>> replies) {
        cluster.await("the answer", () -> !replies.isEmpty());
        assertThat(replies).containsExactly(new QueueReply.Answered<>(outcome));
    }

    /** Sends a request to the leader, and returns the list that receives its reply. */
    private <R> List<QueueReply<R>> send(Request<R> request) {
        long site = cluster.queue(STABLE, Q).site().id();
        SimulatedNode leader = IntStream.of(STABLE, THIRD, LEADER)
                .mapToObj(cluster::node)
                .filter(node -> node.broker().queues().localQueue(site) != null)
                .findFirst()
                .orElseThrow();
        KeyOperations keys = leader.broker().queues().localQueue(site).keys();
        Loop loop = leader.loops().get(0);
        List<QueueReply<R>> replies = new ArrayList<>();
        loop.run(() -> request.send(keys, loop, replies::add));
        return replies;
    }

    /** The keys that a skip of all stuck keys would take, once their deliveries are overdue. */
    private List<String> skippable() {
        cluster.run(KeyOperations.OVERDUE_MILLIS + 1_000);
        List<QueueReply<StuckKeys>> replies =
                send((keys, loop, answer) -> keys.affected(loop, Action.SKIP, 0, 10, answer));
        cluster.await("the answer", () -> !replies.isEmpty());
        return replies.get(0).orThrow(cluster.queue(STABLE, Q)).oldestFirst().stream()
                .map(key -> new String(key.key(), UTF_8))
                .toList();
    }

    @Test
    void aNewLeaderDoesNotBlameTheMessageBehindOneThatWasSkipped() throws IOException {
        cluster.declareQuorum(Q, RETRYING);
        consumer = connect().consume(Q, 10, false);
        publish("a1", "b1", "c1");
        assertThat(skippable()).containsExactly("a");
        expect(Outcome.DEAD_LETTER_DROPPED, send(skip("a")));

        changeLeader("failover");
        assertThat(skippable()).isEmpty();

        consumer.send(new Method.BasicAck(consumer.deliveries.get(1).tag(), true));
        assertThat(skippable()).containsExactly("c");
    }

    /** Skips a message while the node of the dead-letter queue is frozen. */
    private List<QueueReply<Outcome>> skipToAFrozenTarget() {
        cluster.declare(THIRD, "dead", false, Map.of());
        Map<String, Object> arguments = new HashMap<>(RETRYING);
        arguments.putAll(Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        cluster.declare(LEADER, Q, false, arguments);
        publish("a1");
        cluster.freeze(THIRD);
        List<QueueReply<Outcome>> replies = send(skip("a"));
        cluster.run(500);
        assertThat(replies).isEmpty();
        return replies;
    }

    @Test
    void aSkipIsAnsweredWhenTheTargetHasConfirmedTheDeadLetter() {
        List<QueueReply<Outcome>> replies = skipToAFrozenTarget();
        cluster.thaw(THIRD);
        expect(Outcome.DONE, replies);

        cluster.run(KeyOperations.DEAD_LETTER_WAIT_MILLIS);
        assertThat(replies).hasSize(1);
    }

    @Test
    void aSkipStopsWaitingForATargetThatDoesNotAnswerButKeepsTheDeadLetter() {
        List<QueueReply<Outcome>> replies = skipToAFrozenTarget();
        expect(Outcome.DEAD_LETTER_UNCONFIRMED, replies);

        cluster.thaw(THIRD);
        cluster.run(10_000);
        assertThat(drain("dead")).contains("a1");
        assertThat(replies).hasSize(1);
    }

    @Test
    void aNewLeaderGivesUpNoMessageBeforeItHasRecognisedTheOutage() {
        Map<String, Object> arguments = new HashMap<>(RETRYING);
        arguments.putAll(Map.of("x-on-delivery-limit", "dead-letter", "x-outage-detection", true));
        cluster.declareQuorum(Q, arguments);
        consumer = connect().consume(Q, 1, false);
        publish("a", "b", "c", "d", "e", "f");
        rejectAllFor(10_000);
        cluster.crash(LEADER);
        rejectAllFor(20_000);

        consumer.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        RecordingClient next = connect().consume(Q, 0, true);
        cluster.run(10_000);
        assertThat(next.bodies()).containsExactlyInAnyOrder("a", "b", "c", "d", "e", "f");
    }

    @Test
    void aNewLeaderGivesUpNoMessageWhoseRetriesAreQuickerThanTheOtherKeysFirstFailures() {
        Map<String, Object> arguments = new HashMap<>(RETRYING);
        arguments.putAll(Map.of("x-on-delivery-limit", "dead-letter", "x-outage-detection", true));
        arguments.putAll(Map.of("x-delayed-retry-min", "200", "x-delayed-retry-max", "200"));
        cluster.declareQuorum(Q, arguments);
        consumer = connect().consume(Q, 10, false);
        publish("a", "b", "c", "d", "e", "f");
        rejectAllFor(10_000);
        cluster.crash(LEADER);
        cluster.run(20_000);

        for (int round = 0; round < 10; round++) {
            consumer.deliveries.removeIf(one -> {
                boolean isQuick = one.body().equals("a");
                if (isQuick) {
                    consumer.send(new Method.BasicReject(one.tag(), true));
                }
                return isQuick;
            });
            cluster.run(300);
        }
        rejectAllFor(20_000);

        consumer.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        RecordingClient next = connect().consume(Q, 0, true);
        cluster.run(10_000);
        assertThat(next.bodies()).containsExactlyInAnyOrder("a", "b", "c", "d", "e", "f");
    }

    private void rejectAllFor(long millis) {
        for (long passed = 0; passed < millis; passed += 100) {
            consumer.deliveries.forEach(one -> consumer.send(new Method.BasicReject(one.tag(), true)));
            consumer.deliveries.clear();
            cluster.run(100);
        }
    }

    @Test
    void aNackDelaysOnlyItsKeyAndDoesNotCountTowardsTheDeliveryLimit() {
        cluster.declareQuorum(Q, RETRYING);
        consumer = connect().join(Q, Map.of());
        publish("a1", "a2");
        for (int round = 0; round < 3; round++) {
            consumer.send(new Method.BasicNack(receive("a1"), false, true));
            expectNothing(1_000);
            publish("b" + round);
            consumer.send(new Method.BasicAck(receive("b" + round), false));
        }
        cluster.crash(LEADER);
        consumer.send(new Method.BasicAck(receive("a1"), false));
        receive("a2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"failover", "restart", "move"})
    void pausedAndResumedKeysKeepTheirStateUnderTheNextLeader(String change) throws IOException {
        if (change.equals("failover")) {
            cluster.declareQuorum(Q, RETRYING);
        } else {
            cluster.declare(LEADER, Q, false, RETRYING);
        }
        consumer = connect().join(Q, Map.of());
        act(Action.PAUSE, "b");
        act(Action.PAUSE, "c");
        publish("a1", "a2", "b1");
        consumer.send(new Method.BasicReject(receive("a1"), true));
        consumer.send(new Method.BasicReject(receive("a1"), true));
        expectNothing(3_000);
        consumer.peer.hangUp();
        act(Action.RESUME, "c");

        changeLeader(change);
        consumer = connect().join(Q, Map.of());
        publish("c1");
        receive("c1");
        expectNothing(3_000);
        expect(Outcome.DEAD_LETTER_DROPPED, send(skip("a")));
        receive("a2");
        act(Action.RESUME, "b");
        receive("b1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"failover", "restart", "move"})
    void theNextLeaderEndsAKeysPauseAtTheTimeThatWasSetLast(String change) throws IOException {
        if (change.equals("failover")) {
            cluster.declareQuorum(Q, RETRYING);
        } else {
            cluster.declare(LEADER, Q, false, RETRYING);
        }
        act(Action.PAUSE, "a");
        long end = cluster.nowMillis() + 60_000;
        pauseFor("a", 60_000);
        pauseFor("b", 30_000);
        act(Action.PAUSE, "b");
        publish("a1", "b1");

        changeLeader(change);
        consumer = connect().join(Q, Map.of());
        expectNothing(end - 1_000 - cluster.nowMillis());
        cluster.run(2_000);
        assertThat(consumer.bodies()).containsExactly("a1");
    }

    @Test
    void theEndOfAnOperatorsPauseLeavesAKeyPausedAtTheDeliveryLimit() {
        cluster.declareQuorum(Q, RETRYING);
        consumer = connect().join(Q, Map.of());
        publish("a1");
        consumer.send(new Method.BasicReject(receive("a1"), true));
        consumer.send(new Method.BasicReject(receive("a1"), true));
        pauseFor("a", 1_000);
        expectNothing(10_000);
    }

    private void changeLeader(String change) throws IOException {
        switch (change) {
            case "failover" -> {
                cluster.crash(LEADER);
                cluster.awaitFailover(Q);
            }
            case "restart" -> {
                cluster.crash(LEADER);
                cluster.start(LEADER);
                cluster.await("the start", () -> cluster.isReady(LEADER));
                cluster.run(3_000);
            }
            default -> {
                cluster.beginMove(Q, THIRD);
                cluster.await("the move", () -> cluster.isLedBy(Q, THIRD));
            }
        }
    }
}
