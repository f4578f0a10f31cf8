package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.cluster.failover.RecordingClient.numbers;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a queue's deduplication ids survive crashes, failovers, catch-up and moves. */
@Tag("slow")
class DeduplicationFailoverTest extends FailoverScenario {
    private static final String WINDOW = "x-deduplication-window";
    private static final Map<String, Object> ARGUMENTS = Map.of(WINDOW, 3_600_000);

    private RecordingClient send(RecordingClient publisher, int from, int to, MessageProperties properties) {
        for (String id : numbers(from, to)) {
            publisher.publish(Q, List.of(id), properties.with(FieldTable.of(Map.of("x-deduplication-header", id))));
        }
        return publisher;
    }

    private void send(int from, int to, MessageProperties properties) {
        send(connect().confirming(), from, to, properties).awaitConfirms();
    }

    private void send(int from, int to) {
        send(from, to, SimulatedClient.PERSISTENT);
    }

    private List<String> take() {
        RecordingClient consumer = connect().consume(Q, 0, true);
        cluster.run(500);
        consumer.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        return consumer.bodies();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewLeaderKnowsTheIdsOfConsumedAndReadyMessages(boolean elastic) {
        cluster.declareQuorum(Q, Map.of(WINDOW, "3600000", "x-elastic", elastic));
        send(0, 20);
        assertThat(take()).isEqualTo(numbers(0, 20));
        send(15, 30);

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        send(0, 40);

        assertThat(take()).isEqualTo(numbers(20, 40));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aResendIsStoredOnceHoweverManyFollowersHadTheFirst(int reached) {
        cluster.declareQuorum(Q, ARGUMENTS);
        RecordingClient lost = connect(LEADER).confirming();
        List.of(STABLE, THIRD).subList(reached, 2).forEach(follower -> cluster.cut(LEADER, follower));
        send(send(lost, 0, 10, SimulatedClient.PERSISTENT), 0, 10, SimulatedClient.PERSISTENT);
        cluster.run(200);
        assertThat(lost.unconfirmed()).isEqualTo(reached == 2 ? 0 : 20);

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        send(0, 12);

        assertThat(take()).isEqualTo(numbers(0, 12));
    }

    @Test
    void aFormerLeaderLosesTheIdsOfItsLostMessagesAndCopiesTheOthers() throws IOException {
        cluster.declareQuorum(Q, ARGUMENTS);
        RecordingClient lost = connect(LEADER).confirming();
        cluster.cut(LEADER, STABLE);
        cluster.cut(LEADER, THIRD);
        for (int id = 20; id < 22; id++) {
            send(lost, id, id + 1, SimulatedClient.PERSISTENT);
            cluster.run(200);
        }
        cluster.crash(LEADER);
        cluster.breakLanes(LEADER, STABLE);
        cluster.breakLanes(LEADER, THIRD);
        cluster.awaitFailover(Q);
        send(0, 20);
        assertThat(take()).isEqualTo(numbers(0, 20));

        cluster.start(LEADER);
        cluster.await(
                "catch-up", () -> cluster.queue(STABLE, Q).replicas().inSync().size() == 3);
        cluster.beginHandOver(Q, LEADER);
        cluster.await("the hand-over", () -> cluster.isLedBy(Q, LEADER));
        send(0, 22);

        assertThat(take()).isEqualTo(numbers(20, 22));
    }

    @Test
    void aClassicQueueMovesWithAllIdsAndRestartsWithThoseOfPersistentMessages() throws IOException {
        cluster.declare(LEADER, Q, false, ARGUMENTS);
        send(0, 5);
        assertThat(take()).isEqualTo(numbers(0, 5));
        send(5, 10);
        send(10, 15, MessageProperties.NONE);

        cluster.beginMove(Q, THIRD);
        cluster.await("the move", () -> cluster.isLedBy(Q, THIRD));
        send(0, 16, MessageProperties.NONE);
        assertThat(take()).isEqualTo(numbers(5, 16));

        send(0, 1); // The confirm of this message follows a flush of the deletions.
        cluster.run(2_000);
        cluster.crash(THIRD);
        cluster.start(THIRD);
        cluster.await("readiness", () -> cluster.isReady(THIRD));
        send(0, 16, MessageProperties.NONE);

        assertThat(take()).isEqualTo(numbers(10, 16));
    }

    private static MessageProperties withId(String id, Map<String, Object> more) {
        Map<String, Object> headers = new HashMap<>(more);
        headers.put("x-deduplication-header", id);
        return SimulatedClient.PERSISTENT.with(FieldTable.of(headers));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "later"})
    void onlyTheConnectionThatHoldsAMessageMayPublishItAgain(String exchange) {
        cluster.declareQuorum(Q, ARGUMENTS);
        RecordingClient holder = connect(THIRD).confirming();
        FieldTable fanout = FieldTable.of(Map.of("x-delayed-type", "fanout"));
        holder.call(
                new Method.ExchangeDeclare("later", "x-delayed-message", false, true, false, false, false, fanout),
                Method.ExchangeDeclareOk.class);
        holder.call(new Method.QueueBind(Q, "later", "", false, FieldTable.EMPTY), Method.QueueBindOk.class);
        send(0, 2);
        holder.consume(Q, 0, false).awaitDeliveries(2);
        holder.send(new Method.BasicAck(1, false));
        MessageProperties retry = withId("1", Map.of("x-delay", 100));

        connect().peer.publish(1, exchange, Q, retry, "by another connection");
        holder.peer.publish(1, exchange, Q, withId("0", Map.of("x-delay", 100)), "of a settled message");
        holder.peer.publish(1, exchange, Q, retry, "retry");
        holder.ackAll();
        holder.peer.publish(1, exchange, Q, retry, "too late");
        cluster.run(2_000);

        assertThat(holder.bodies()).containsExactly("0", "1", "retry");
        assertThat(holder.deliveries.get(2).content().properties().headers().has(Exemption.HEADER))
                .isFalse();
        assertThat(cluster.node(LEADER).broker().counters().drops().total(DropReason.DUPLICATE))
                .isEqualTo(3);
    }

    @Test
    void aCopyIsStillCheckedByAQueueThatTakesItsIdsFromAnotherHeader() {
        cluster.declareQuorum(Q, ARGUMENTS);
        cluster.declare(THIRD, "next", false, Map.of(WINDOW, 60_000, "x-deduplication-header", "step"));
        RecordingClient holder = connect().confirming();
        for (String queue : List.of(Q, "next")) {
            holder.call(
                    new Method.QueueBind(queue, "amq.fanout", "", false, FieldTable.EMPTY), Method.QueueBindOk.class);
        }
        send(0, 1);
        holder.consume(Q, 0, false).awaitDeliveries(1);

        MessageProperties copy = withId("0", Map.of("step", "billed"));
        holder.peer.publish(1, "amq.fanout", "", copy, "first");
        holder.peer.publish(1, "amq.fanout", "", copy, "second");
        cluster.run(1_000);

        assertThat(holder.bodies()).containsExactly("0", "first", "second");
        assertThat(drain("next")).containsExactly("first");
    }

    @Test
    void aDelayedCopyPassesAWindowThatIsBoundDuringItsDelay() {
        cluster.declareQuorum(Q, Map.of(WINDOW, 60_000, "x-deduplication-header", "step"));
        RecordingClient holder = connect().confirming();
        FieldTable fanout = FieldTable.of(Map.of("x-delayed-type", "fanout"));
        holder.call(
                new Method.ExchangeDeclare("later", "x-delayed-message", false, true, false, false, false, fanout),
                Method.ExchangeDeclareOk.class);
        MessageProperties original = SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("step", "1")));
        holder.publish(Q, List.of("original"), original).awaitConfirms();
        holder.consume(Q, 0, false).awaitDeliveries(1);

        MessageProperties retry = original.with(FieldTable.of(Map.of("step", "1", "x-delay", 2_000)));
        holder.peer.publish(1, "later", "", retry, "retry");
        holder.ackAll();
        holder.call(new Method.QueueBind(Q, "later", "", false, FieldTable.EMPTY), Method.QueueBindOk.class);
        cluster.run(3_000);

        assertThat(holder.bodies()).containsExactly("original", "retry");
    }

    @Test
    void aMessageRepublishedThroughARetryQueueIsNotDroppedAsADuplicate() {
        cluster.declareQuorum(Q, ARGUMENTS);
        cluster.declare(THIRD, "retry", false, ARGUMENTS);
        RecordingClient worker = connect().consume(Q, 0, false);
        RecordingClient relay = connect(LEADER).consume("retry", 0, false);
        send(0, 1);
        for (int round = 1; round <= 2; round++) {
            worker.awaitDeliveries(round);
            send(worker, "retry").ackAll();
            relay.awaitDeliveries(round);
            send(relay, Q).ackAll();
        }
        worker.awaitDeliveries(3);
    }

    private RecordingClient send(RecordingClient holder, String queue) {
        return holder.publish(queue, List.of("0"), withId("0", Map.of()));
    }

    @Test
    void aMessageRepublishedAfterItsChannelClosedIsADuplicate() {
        cluster.declareQuorum(Q, ARGUMENTS);
        send(0, 1);
        RecordingClient client = connect();
        client.call(new Method.BasicGet(Q, false), Method.BasicGetOk.class);
        client.call(new Method.ChannelClose(200, "", 0, 0), Method.ChannelCloseOk.class);
        client.call(new Method.ChannelOpen(), Method.ChannelOpenOk.class);
        send(client, Q);

        assertThat(take()).containsExactly("0");
    }

    @Test
    void aPerMessageDeduplicationTtlAppliesAlsoAfterAFailover() {
        cluster.declareQuorum(Q, ARGUMENTS);
        MessageProperties brief = withId("brief", Map.of("x-cache-ttl", 2_000));
        send(0, 1);
        connect().confirming().publish(Q, List.of("a", "b"), brief).awaitConfirms();
        cluster.run(2_100);
        connect().confirming().publish(Q, List.of("c", "d"), brief).awaitConfirms();
        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        cluster.run(2_200);
        connect().confirming().publish(Q, List.of("e", "f"), brief).awaitConfirms();
        send(0, 1);

        assertThat(take()).containsExactly("0", "a", "c", "e");
    }

    @Test
    void aDeadLetterThatReturnsThroughARetryQueueIsNotDroppedAsADuplicate() {
        String exchange = "x-dead-letter-exchange";
        String key = "x-dead-letter-routing-key";
        cluster.declare(THIRD, "retry", false, Map.of(WINDOW, 60_000, exchange, "", key, Q, "x-message-ttl", 50));
        cluster.declareQuorum(Q, Map.of(WINDOW, 60_000, exchange, "", key, "retry"));
        RecordingClient consumer = connect().consume(Q, 0, false);
        send(0, 1);

        for (int attempt = 1; attempt < 3; attempt++) {
            consumer.awaitDeliveries(attempt);
            consumer.send(new Method.BasicReject(attempt, false));
            send(0, 1);
        }
        cluster.run(1_000);

        assertThat(consumer.bodies()).containsExactly("0", "0", "0");
    }
}
