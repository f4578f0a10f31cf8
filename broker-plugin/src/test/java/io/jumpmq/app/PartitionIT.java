package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.cluster.link.FaultProxy.Direction;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three processes whose links fail, or that are suspended, while clients record a {@link CatalogHistory}. */
@Tag("sweep")
@Tag("timed")
class PartitionIT {
    private static final int PARTITION_SECONDS = 30;
    private static final String SPARE_BINDINGS = "bindings/%2F/e/orders/q/spare";

    /** The limit for an immediate refusal. A request that waited for another node would take longer. */
    private static final long AT_ONCE_MILLIS = 2_000;

    /**
     * The limit from the end of a partition until all nodes have the same rings, on a machine that other process tests
     * keep busy.
     */
    private static final long HEALED_MILLIS = 15_000;

    @TempDir
    private Path folder = Path.of("");

    private ThreeNodes nodes;
    private CatalogHistory history;
    private int queues;

    @BeforeEach
    void startThree() throws Exception {
        nodes = new ThreeNodes(folder);
        try (Connection connection = nodes.all().get(0).connect()) {
            connection.createChannel().exchangeDeclare("orders", "x-consistent-hash", true);
        }
        history = new CatalogHistory(nodes.all());
    }

    @AfterEach
    void end() throws Exception {
        nodes.end();
        history.close();
    }

    /** Drops all traffic on the connections that one node has opened to the other. */
    private void cut(NodeProcess from, NodeProcess to) {
        nodes.proxy(to).cut(from.name);
    }

    private NodeProcess leader() {
        List<NodeProcess> found = new ArrayList<>();
        NodeProcess.await("all know who leads", () -> {
            Set<String> names = new HashSet<>();
            for (NodeProcess node : nodes.all()) {
                for (JsonNode member : node.get("cluster").path("nodes")) {
                    if (member.path("role").asText().equals("leader")) {
                        names.add(member.path("name").asText());
                    }
                }
            }
            nodes.all().stream().filter(node -> names.equals(Set.of(node.name))).forEach(found::add);
            return !found.isEmpty();
        });
        return found.get(0);
    }

    /** Declares a queue and binds it to the ring. */
    private void bind(NodeProcess node) throws Exception {
        String queue = "q" + ++queues;
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(queue, true, false, false, Map.of());
            channel.queueBind(queue, "orders", "10");
        }
    }

    /** Checks that three kinds of change are refused, and returns how many milliseconds that took. */
    private static long refuse(NodeProcess node) {
        long since = System.nanoTime();
        assertThat(node.status("PUT", "queues/%2F/refused", "{}")).isEqualTo(503);
        assertThat(node.status("POST", SPARE_BINDINGS, "{\"routing_key\":\"7\"}"))
                .isEqualTo(503);
        assertThat(node.status("DELETE", "shovels/vhost/%2F/unknown", null)).isEqualTo(503);
        return millisSince(since);
    }

    private static int declare(NodeProcess node, String queue) {
        return node.status("PUT", "queues/%2F/" + queue, "{\"durable\":true}");
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    /** The ring's epoch and digest on each node, as that node says. */
    private Set<String> rings() {
        Set<String> rings = new HashSet<>();
        for (NodeProcess node : nodes.all()) {
            JsonNode ring = node.get("rings/%2F/orders");
            rings.add(ring.path("epoch") + " " + ring.path("digest"));
        }
        return rings;
    }

    private void expectAgreement(long since) {
        NodeProcess.await("all nodes have one ring", () -> rings().size() == 1);
        long millis = millisSince(since);
        System.out.printf("All nodes agree %,d ms after it is over%n", millis);
        assertThat(millis).isLessThan(HEALED_MILLIS);
    }

    /** Gives each node a queue, and a publisher that publishes to all queues. */
    private List<RecordingPublisher> publish() throws Exception {
        for (NodeProcess node : nodes.all()) {
            bind(node);
        }
        List<RecordingPublisher> ledgers = new ArrayList<>();
        for (NodeProcess node : nodes.all()) {
            ledgers.add(new RecordingPublisher(node, "orders"));
        }
        return ledgers;
    }

    /** @param sentAway the publisher whose connection has been closed, if any */
    private void check(List<RecordingPublisher> ledgers, @Nullable RecordingPublisher sentAway) throws Exception {
        history.check();
        for (RecordingPublisher ledger : ledgers) {
            if (!ledger.equals(sentAway)) {
                ledger.stop();
            }
        }
        List<String> names =
                IntStream.rangeClosed(1, queues).mapToObj(i -> "q" + i).toList();
        RecordingPublisher.check(ledgers, nodes.all().get(0), names);
    }

    /**
     * Isolates the catalog leader, because that node has the most uncommitted changes to discard when the partition
     * heals.
     */
    @Test
    void bothSidesOfAPartitionAgreeSoonAfterItAndHaveLostNothing() throws Exception {
        List<RecordingPublisher> ledgers = publish();
        NodeProcess alone = leader();
        assertThat(declare(alone, "spare")).isEqualTo(201);
        List<NodeProcess> others = nodes.others(alone);
        for (NodeProcess other : others) {
            cut(alone, other);
            cut(other, alone);
        }
        long cut = System.nanoTime();
        NodeProcess.await(
                "it notices", () -> !alone.get("cluster").path("quorum").asBoolean(true));
        // The change is tried only once the node knows that it has no quorum. Before that, the others could still
        // re-elect it.
        long refusedMillis = refuse(alone);
        System.out.printf("Alone for %,d ms; a change is refused after %,d ms%n", millisSince(cut), refusedMillis);
        NodeProcess.await(
                "the others go on",
                () -> others.get(0).get("cluster").path("quorum").asBoolean(false));
        RecordingPublisher sentAway = ledgers.get(nodes.all().indexOf(alone));
        sentAway.awaitDisconnect();
        while (millisSince(cut) < TimeUnit.SECONDS.toMillis(PARTITION_SECONDS)) {
            assertThat(refuse(alone)).isLessThan(AT_ONCE_MILLIS);
            bind(others.get(queues % 2));
            TimeUnit.SECONDS.sleep(1);
        }
        NodeProcess.await("each side has its own ring", () -> rings().size() == 2);
        nodes.all().forEach(node -> nodes.proxy(node).mend());
        expectAgreement(System.nanoTime());
        bind(alone);
        expectAgreement(System.nanoTime());
        for (NodeProcess node : nodes.all()) {
            assertThat(node.get(SPARE_BINDINGS).toString()).isEqualTo("[]");
            assertThat(node.status("GET", "queues/%2F/refused", null)).isEqualTo(404);
        }
        check(ledgers, sentAway);
    }

    /** Simulates distant sites: a delay of 50 ms each way, and one packet in a hundred is retransmitted. */
    @Test
    void slowAndLossyLinksLoseNoMessage() throws Exception {
        nodes.all().forEach(node -> nodes.proxy(node).slow(50, 1));
        List<RecordingPublisher> ledgers = publish();
        for (int i = 0; i < 10; i++) {
            long since = System.nanoTime();
            bind(nodes.others(leader()).get(i % 2));
            System.out.printf("Declared and bound in %,d ms%n", millisSince(since));
            TimeUnit.SECONDS.sleep(1);
        }
        expectAgreement(System.nanoTime());
        check(ledgers, null);
    }

    @Test
    void aNodeThatReceivesNothingOrIsSuspendedCatchesUp() throws Exception {
        declareAtDeafLeader();
        for (NodeProcess still : List.of(leader(), nodes.others(leader()).get(0))) {
            bind(still);
            still.signal("STOP");
            NodeProcess other = nodes.others(still).get(0);
            long since = System.nanoTime();
            awaitBind(other);
            System.out.printf("%s stands still; next bind after %,d ms%n", still.name, millisSince(since));
            TimeUnit.SECONDS.sleep(8);
            bind(other);
            still.signal("CONT");
            expectAgreement(System.nanoTime());
        }
        history.check();
    }

    /**
     * Declares a queue through a catalog leader that can send but not receive: its log entry reaches the other nodes,
     * but their replies are lost. The old leader later forwards the declaration to the new leader, which already has
     * it, and the client repeats the declaration too. The queue must be created only once.
     */
    private void declareAtDeafLeader() {
        NodeProcess deaf = leader();
        for (NodeProcess other : nodes.others(deaf)) {
            nodes.proxy(deaf).cut(other.name, Direction.TO_NODE);
            nodes.proxy(other).cut(deaf.name, Direction.FROM_NODE);
        }
        CompletableFuture<Integer> answer = CompletableFuture.supplyAsync(() -> declare(deaf, "retried"));
        NodeProcess other = nodes.others(deaf).get(0);
        awaitBind(other);
        nodes.all().forEach(node -> nodes.proxy(node).mend());
        expectAgreement(System.nanoTime());
        int first = answer.join();
        awaitBind(deaf);
        String answers = first + ", " + declare(deaf, "retried");
        System.out.println("A declare across a change of leaders, and again: " + answers);
        assertThat(answers).as("it is created once").isIn("201, 204", "503, 201", "504, 201", "504, 204");
    }

    private void awaitBind(NodeProcess node) {
        NodeProcess.await("a bind at " + node.name, () -> {
            try {
                bind(node);
                return true;
            } catch (Exception e) {
                return false;
            }
        });
    }
}
