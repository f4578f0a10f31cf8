package io.jumpmq.cluster.failover;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members of an elastic queue keep their keys, and holders their buckets, while the queue changes its leader. */
@Tag("slow")
class ElasticFailoverTest extends FailoverScenario {
    private static final int KEYS = 60;
    private static final Map<String, Object> ELASTIC = Map.of("x-elastic", true, "x-hash-header", "key");

    private final Map<String, RecordingClient> members = new TreeMap<>();
    private int round;

    private RecordingClient join(String label, int node, Map<String, Object> arguments) {
        members.put(label, connect(node).join(Q, arguments));
        return members.get(label);
    }

    private void leave(String label) {
        members.remove(label).peer.hangUp();
        cluster.run(50);
    }

    /**
     * Lets members join and leave, so that the resulting assignment of buckets depends on that history. A leader that
     * lost the assignment could not compute it again from the remaining members.
     */
    private void joinWithAHistory() {
        join("first", THIRD, Map.of("x-weight", 5));
        join("anonymous", STABLE, Map.of());
        join("named", THIRD, Map.of("x-member-id", "named", "x-weight", 2));
        join("heavy", THIRD, Map.of("x-weight", 3));
        leave("first");
    }

    /** Publishes one <i>round</i>: a message "KEY/ROUND" for each key. */
    private RecordingClient publishRound(RecordingClient publisher) {
        round++;
        for (int key = 0; key < KEYS; key++) {
            FieldTable headers = FieldTable.of(Map.of("key", "k" + key));
            publisher.publish(Q, List.of(key + "/" + round), SimulatedClient.PERSISTENT.with(headers));
        }
        return publisher;
    }

    /** Publishes and acknowledges a message for each key, and returns which member received each key. */
    private Map<String, String> owners() {
        publishRound(connect().confirming()).awaitConfirms();
        Map<String, String> owners = new HashMap<>();
        cluster.await("a message for each key", () -> {
            members.forEach((label, member) -> {
                member.bodies().forEach(body -> owners.put(body.substring(0, body.indexOf('/')), label));
                member.deliveries.forEach(delivery -> member.send(new Method.BasicAck(delivery.tag(), false)));
                member.deliveries.clear();
            });
            return owners.size() == KEYS;
        });
        cluster.run(1_200); // The table is saved once a second.
        return owners;
    }

    @Test
    void membersKeepTheirKeysThroughABrokenLaneAFailoverAndALeaderTransfer() throws IOException {
        cluster.declareQuorum(Q, ELASTIC);
        joinWithAHistory();
        Map<String, String> before = owners();
        assertThat(before.values().stream().filter("heavy"::equals).count())
                .isGreaterThan(
                        2 * before.values().stream().filter("anonymous"::equals).count());

        cluster.breakLanes(THIRD, LEADER);
        assertThat(owners()).isEqualTo(before);

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        assertThat(owners()).isEqualTo(before);

        join("late", STABLE, Map.of()); // The node that is down must learn this assignment when it catches up.
        before = owners();
        cluster.start(LEADER);
        cluster.await(
                "three replicas",
                () -> cluster.queue(STABLE, Q).replicas().inSync().size() == 3);
        cluster.beginHandOver(Q, LEADER);
        cluster.await("the hand-over", () -> cluster.isLedBy(Q, LEADER));
        assertThat(owners()).isEqualTo(before);
        assertThat(members.values()).allMatch(member -> member.failures().isEmpty());
    }

    @Test
    void assignmentNumbersRiseThroughAFailoverAndARestart() throws IOException {
        cluster.declareQuorum(Q, ELASTIC);
        RecordingClient member = join("m", STABLE, Map.of("x-assignment-headers", true));
        LongSummaryStatistics first = assignments(member);
        assertThat(assignments(member).getSum()).isEqualTo(first.getSum());

        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        LongSummaryStatistics second = assignments(member);
        assertThat(second.getMin()).isGreaterThan(first.getMax());

        cluster.start(LEADER);
        cluster.await(
                "three replicas",
                () -> cluster.queue(STABLE, Q).replicas().inSync().size() == 3);
        cluster.beginHandOver(Q, LEADER);
        cluster.await("the hand-over", () -> cluster.isLedBy(Q, LEADER));
        assertThat(assignments(member).getMin()).isGreaterThan(second.getMax());
    }

    /** Publishes a message for each key to a single member, and returns the values of {@code x-assignment}. */
    private LongSummaryStatistics assignments(RecordingClient member) {
        publishRound(connect().confirming()).awaitConfirms();
        LongSummaryStatistics numbers = new LongSummaryStatistics();
        cluster.await("a message for each key", () -> {
            for (RecordingClient.Received delivery : List.copyOf(member.deliveries)) {
                numbers.accept(
                        ((Number) delivery.content().properties().headers().get("x-assignment")).longValue());
                member.deliveries.remove(delivery);
                member.send(new Method.BasicAck(delivery.tag(), false));
            }
            return numbers.getCount() == KEYS;
        });
        cluster.run(200);
        return numbers;
    }

    /**
     * Each event loop reconnects to a restarted node after a backoff of its own, so some have no lane to the new leader
     * yet.
     */
    @Test
    void membersKeepTheirKeysThroughAFailoverToANodeThatHasJustStarted() throws IOException {
        cluster.declareQuorum(Q, ELASTIC);
        cluster.declare(STABLE, "busier", false, Map.of());
        join("first", STABLE, Map.of("x-weight", 5));
        join("light", STABLE, Map.of());
        join("heavy", STABLE, Map.of("x-weight", 3));
        leave("first");
        Map<String, String> before = owners();

        cluster.crash(THIRD);
        for (int i = 0; i < 10; i++) {
            int away = i % 2 == 0 ? THIRD : LEADER;
            cluster.run(3_000);
            cluster.start(away);
            cluster.await(
                    "three replicas",
                    () -> cluster.queue(STABLE, Q).replicas().inSync().size() == 3);
            cluster.crash(away == THIRD ? LEADER : THIRD);
            cluster.await("the failover", () -> cluster.isLedBy(Q, away));
            assertThat(owners()).isEqualTo(before);
        }
    }

    @Test
    void onlyTheKeysOfAMemberOnTheLostNodeMove() {
        cluster.declareQuorum(Q, ELASTIC);
        join("lost", LEADER, Map.of());
        joinWithAHistory();
        Map<String, String> kept = owners();
        assertThat(kept.values().removeIf("lost"::equals)).isTrue();

        members.remove("lost");
        cluster.crash(LEADER);
        cluster.awaitFailover(Q);

        assertThat(owners()).containsAllEntriesOf(kept);
    }

    @Test
    void aMovedClassicQueueKeepsItsBucketOwnersAndHolders() {
        cluster.declare(LEADER, Q, false, ELASTIC);
        joinWithAHistory();
        Map<String, String> before = owners();
        move(THIRD);
        assertThat(owners()).isEqualTo(before);

        List.copyOf(members.keySet()).forEach(this::leave);
        expectHoldersToOutlast(() -> move(STABLE));
    }

    private void move(int to) {
        cluster.beginMove(Q, to);
        cluster.await("the move", () -> cluster.isLedBy(Q, to));
    }

    @Test
    void aNewLeaderKeepsBucketsWithTheirHolders() {
        cluster.declareQuorum(Q, ELASTIC);
        expectHoldersToOutlast(() -> {
            cluster.crash(LEADER);
            cluster.awaitFailover(Q);
        });
    }

    private void expectHoldersToOutlast(Runnable changeOfLeader) {
        RecordingClient holder = join("holder", THIRD, Map.of());
        publishRound(publishRound(connect().confirming())).awaitConfirms();
        cluster.run(200);
        List<String> held = holder.bodies();
        holder.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        RecordingClient next = join("next", STABLE, Map.of());

        changeOfLeader.run();
        cluster.run(1_500);
        assertThat(next.deliveries).isEmpty();

        holder.ackAll();
        next.awaitDeliveries(held.size());
        assertThat(next.bodies()).doesNotContainAnyElementsOf(held);
    }

    @Test
    void aDeliveryThatTheNewLeaderLacksStillBlocksItsBucketAndFailsItsTransaction() {
        cluster.declareQuorum(Q, ELASTIC);
        // The follower that leads the fewest queues takes over, so this makes the third node the next leader.
        cluster.declare(STABLE, "busy", false, Map.of("x-queue-type", "quorum"));
        RecordingClient holder = join("holder", STABLE, Map.of());
        holder.call(new Method.TxSelect(), Method.TxSelectOk.class);
        cluster.cut(LEADER, THIRD);
        publishRound(connect(LEADER));
        cluster.run(100);
        assertThat(holder.deliveries).isNotEmpty();
        holder.call(new Method.BasicCancel("c", false), Method.BasicCancelOk.class);
        cluster.crash(LEADER);
        cluster.awaitFailover(Q);
        assertThat(cluster.isLedBy(Q, THIRD)).isTrue();

        RecordingClient next = join("next", THIRD, Map.of());
        publishRound(connect().confirming()).awaitConfirms();
        cluster.run(1_500);
        assertThat(next.deliveries).isEmpty();

        holder.ackAll();
        holder.send(new Method.TxCommit());
        assertThat(holder.await(Method.ChannelClose.class).replyText()).contains("partial tx completion");
        next.awaitDeliveries(holder.deliveries.size());
        assertThat(next.bodies()).allMatch(body -> body.endsWith("/2"));
    }

    @Test
    void aConsumersNodeLearnsWhetherTheConsumerIsOnStandby() {
        cluster.declare(LEADER, Q, false, ELASTIC);
        join("active", THIRD, Map.of("x-member-id", "m"));
        join("standby", STABLE, Map.of("x-member-id", "m"));
        QueuePort port = cluster.queue(STABLE, Q).port();
        long firstConsumer = cluster.node(STABLE).loops().size();
        cluster.run(1_200);
        assertThat(port.serves(firstConsumer)).isFalse();

        leave("active");
        cluster.run(1_200);
        assertThat(port.serves(firstConsumer)).isTrue();
    }

    @Test
    void anInvalidMemberOptionClosesOnlyItsChannelAndOnlyOnAnElasticQueue() {
        cluster.declare(LEADER, Q, false, ELASTIC);
        cluster.declare(LEADER, "plain", false, Map.of());
        join("longest", STABLE, Map.of("x-member-id", "é".repeat(127) + "x", "x-weight", 10_000L));
        expectRefusal("x-weight", 0, "from 1 to 10000, got 0");
        expectRefusal("x-weight", 10_001, "got 10001");
        expectRefusal("x-weight", (1L << 32) + 1, "got 4294967297");
        expectRefusal("x-weight", 1.5, "another type");
        expectRefusal("x-weight", "two", "another type");
        expectRefusal("x-concurrency", 0, "from 1 to 65535, got 0");
        expectRefusal("x-concurrency", "-1", "got -1");
        expectRefusal("x-concurrency", 65_536, "got 65536");
        expectRefusal("x-concurrency", (1L << 32) + 1, "got 4294967297");
        expectRefusal("x-concurrency", 1.5, "another type");
        expectRefusal("x-concurrency", "two", "another type");
        expectRefusal("x-member-id", 7, "expected a string");
        expectRefusal("x-member-id", "", "1 to 255 bytes, got 0");
        expectRefusal("x-member-id", "é".repeat(128), "got 256");
        expectRefusal("x-member-id", "a\nb", "control characters");
        expectRefusal("x-member-id", new LongString(new byte[] {(byte) 0xff}), "UTF-8");
        expectRefusal("x-member-id", "amq.member-1", "reserved");
        assertThat(owners().values()).containsOnly("longest");
    }

    private void expectRefusal(String name, Object value, String reason) {
        RecordingClient client = connect().join("plain", Map.of(name, value));
        client.send(new Method.BasicConsume(Q, "d", false, false, false, false, FieldTable.of(Map.of(name, value))));
        Method.ChannelClose close = client.await(Method.ChannelClose.class);
        assertThat(close.replyCode()).isEqualTo(406);
        assertThat(close.replyText()).contains("invalid arg '" + name + "' for queue 'q'", reason);
        assertThat(client.failures()).containsExactly(close);
    }
}
