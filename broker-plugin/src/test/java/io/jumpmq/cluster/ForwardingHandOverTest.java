package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Redrive;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a leader transfer duplicates no dead letter or delayed message, even if their destinations are slow or
 * full.
 */
class ForwardingHandOverTest {
    private static final int CHANNEL = 1;
    private static final String HOLDING = "amq.delayed.later";
    private static final List<String> BODIES =
            IntStream.range(0, 40).mapToObj(i -> "m" + i).toList();

    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
    private final ClusteredNode first = cluster.addThree();
    private final ClusteredNode second = cluster.nodes().get(1);
    private final ClusteredNode third = cluster.nodes().get(2);
    private final List<SimulatedClient.Content> received = new ArrayList<>();
    private final SimulatedClient client = connect(first);

    /**
     * Declares three source queues on the first node. All forward to {@code amq.fanout}, whose queues are on the third
     * node.
     */
    ForwardingHandOverTest() throws IOException {
        cluster.await("the start", 20_000, () -> second.hasBegun() && third.hasBegun());
        FieldTable fanout = FieldTable.of(Map.of("x-delayed-type", "fanout"));
        client.send(
                CHANNEL,
                new Method.ExchangeDeclare("later", "x-delayed-message", false, true, false, false, false, fanout));
        client.send(CHANNEL, new Method.ExchangeBind("amq.fanout", "later", "", false, FieldTable.EMPTY));
        Map<String, Object> dying = new HashMap<>(Map.of("x-queue-type", "quorum", "x-message-ttl", 1));
        dying.put("x-dead-letter-exchange", "amq.fanout");
        dying.put("x-dead-letter-strategy", "at-least-once");
        dying.put("x-overflow", "reject-publish");
        client.send(CHANNEL, declaration("plain", dying));
        dying.put("x-elastic", true);
        client.send(CHANNEL, declaration("elastic", dying));
        SimulatedClient atThird = connect(third);
        for (String queue : List.of("a", "b", "c")) {
            atThird.send(CHANNEL, declaration(queue, Map.of("x-overflow", "reject-publish")));
            atThird.send(CHANNEL, new Method.QueueBind(queue, "amq.fanout", "", false, FieldTable.EMPTY));
        }
        cluster.run(3_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {HOLDING, "plain"})
    void aLeaderTransferDuplicatesNothingWhileDestinationsAreSlow(String source) {
        run(new Command.RemoveReplica("/", source, third.id()));
        third.broker().stallDisk(4_500);
        publish(source);
        run(new Command.TransferLead("/", source, second.id()));

        expectEachOnce(source, second);
    }

    @ParameterizedTest
    @CsvSource({HOLDING + ", false", HOLDING + ", true", "plain, false", "plain, true", "elastic, true"})
    void aLeaderTransferDuplicatesNothingWhileSomeDestinationsAreFull(String source, boolean pagesOut) {
        setFull("^[bc]$");
        publish(source);
        if (pagesOut) {
            first.broker().broker().queues().pageOut();
        }
        setFull("^c$");
        for (ClusteredNode next : List.of(second, third)) {
            run(new Command.TransferLead("/", source, next.id()));
            assertThat(queue(first, source).leaderNode().node()).isEqualTo(next.id());
        }
        setFull("none");

        expectEachOnce(source, third);
    }

    @Test
    void aRedriveInFlightDelaysALeaderTransferAndLaterOnesAreLeftToTheNextLeader() {
        client.send(CHANNEL, declaration("dead", Map.of("x-queue-type", "quorum")));
        cluster.run(3_000);
        run(new Command.RemoveReplica("/", "dead", third.id()));
        List.of("early", "late").forEach(body -> client.publish(CHANNEL, "", "dead", SimulatedClient.PERSISTENT, body));
        cluster.run(500);
        QueueRecord dead = queue(first, "dead");
        QueueLeader leader = leader(dead);
        Loop loop = first.broker().broker().queues().loopOf(dead);
        List<Stored> stored = browse(dead);
        List<Set<Long>> replies = new ArrayList<>();
        Receiver<Stored> transfer = one -> leader.redrive(
                loop,
                redrive(leader, one),
                reply -> replies.add(reply.orThrow(dead).returned()));

        third.broker().stallDisk(4_500);
        loop.submit(transfer, stored.get(0));
        first.owes(first.broker()
                .broker()
                .commands()
                .administer(List.of(new Command.TransferLead("/", "dead", second.id()))));
        cluster.run(3_000);
        loop.submit(transfer, stored.get(1));
        cluster.run(4_000);

        assertThat(replies).containsExactly(Set.of(), Set.of(stored.get(0).position()));
        assertThat(queue(second, "dead").leaderNode().node()).isEqualTo(second.id());
        assertThat(queue(second, "dead").port().figures().ready()).isOne();
        assertThat(queue(third, "a").port().figures().ready()).isOne();
    }

    @Test
    void aLeaderRefusesToRedriveWhatAnEarlierLeaderHasRead() {
        client.send(CHANNEL, declaration("dead", Map.of("x-queue-type", "quorum")));
        cluster.run(3_000);
        List.of("1", "2", "3").forEach(body -> client.publish(CHANNEL, "", "dead", SimulatedClient.PERSISTENT, body));
        cluster.run(500);
        QueueRecord dead = queue(first, "dead");
        QueueLeader reader = leader(dead);
        Stored middle = browse(dead).get(1);
        client.send(CHANNEL, new Method.BasicGet("dead", false));
        client.send(CHANNEL, new Method.BasicGet("dead", true));
        cluster.run(500);
        client.send(CHANNEL, new Method.ChannelClose(200, "", 0, 0));
        run(new Command.TransferLead("/", "dead", second.id()));
        run(new Command.TransferLead("/", "dead", first.id()));

        List<QueueReply<Redrive.Result>> replies = new ArrayList<>();
        Loop loop = first.broker().broker().queues().loopOf(dead);
        loop.submit(now -> now.redrive(loop, redrive(reader, middle), replies::add), leader(dead));
        cluster.run(1_000);

        assertThat(queue(third, "a").port().figures().ready()).isZero();
        assertThat(dead.port().figures().ready()).isEqualTo(2);
        assertThat(replies).singleElement().isInstanceOf(QueueReply.NotLeader.class);
    }

    private QueueLeader leader(QueueRecord queue) {
        return first.broker().broker().queues().localQueue(queue.site().id());
    }

    private List<Stored> browse(QueueRecord queue) {
        List<Stored> stored = new ArrayList<>();
        Loop loop = first.broker().broker().queues().loopOf(queue);
        loop.submit(
                leader -> leader.browse(
                        loop, 0, page -> stored.addAll(page.orThrow(queue).messages())),
                leader(queue));
        cluster.run(100);
        return stored;
    }

    private Redrive redrive(QueueLeader reader, Stored stored) {
        Redrive.Letter letter = new Redrive.Letter(stored, stored.message());
        return new Redrive(reader, queue(first, "a").port(), List.of(letter));
    }

    private SimulatedClient connect(ClusteredNode node) {
        SimulatedClient connected =
                new SimulatedClient(node.broker(), 1, node.broker().loops().get(0), (channel, method, content) -> {
                    if (content != null) {
                        received.add(content);
                    }
                });
        connected.send(CHANNEL, new Method.ChannelOpen());
        return connected;
    }

    private static Method declaration(String queue, Map<String, Object> arguments) {
        return new Method.QueueDeclare(queue, false, true, false, false, false, FieldTable.of(arguments));
    }

    private static QueueRecord queue(ClusteredNode node, String name) {
        return node.broker().vhost().queue(name);
    }

    private void run(Command command) {
        first.owes(first.broker().broker().commands().administer(List.of(command)));
        cluster.run(4_000);
    }

    private void setFull(String pattern) {
        run(new Command.SetPolicy(
                "/", Policy.of("full", pattern, Policy.Target.ALL, 0, Map.of("max-length", 0), false)));
    }

    private void publish(String source) {
        FieldTable delay = FieldTable.of(Map.of("x-delay", 1));
        for (String body : BODIES) {
            client.publish(
                    CHANNEL,
                    source.equals(HOLDING) ? "later" : "",
                    source,
                    SimulatedClient.PERSISTENT.with(delay),
                    body);
        }
        cluster.run(1_000);
    }

    private void expectEachOnce(String source, ClusteredNode leader) {
        cluster.run(3_000);
        QueueRecord queue = queue(leader, source);
        assertThat(queue.leaderNode().node()).isEqualTo(leader.id());
        assertThat(queue.port().figures().ready() + queue.port().figures().dead())
                .isZero();
        for (String name : List.of("a", "b", "c")) {
            received.clear();
            client.send(CHANNEL, new Method.BasicConsume(name, name, false, true, false, false, FieldTable.EMPTY));
            cluster.run(500);
            client.listen();
            assertThat(received)
                    .as(name)
                    .map(SimulatedClient.Content::body)
                    .containsExactlyInAnyOrderElementsOf(BODIES);
        }
    }
}
