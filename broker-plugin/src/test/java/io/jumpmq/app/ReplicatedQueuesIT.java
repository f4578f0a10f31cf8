package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cluster.link.FaultProxy.Direction;
import io.jumpmq.store.DiskStore;
import io.jumpmq.testing.ExpectedLog;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Quorum queues on three processes, with the Java client and pika on every node, under kills, one-way partitions,
 * SIGSTOP, a flipped bit and a wiped disk. No confirmed message may be lost, no publish nacked and no consumer
 * cancelled.
 *
 * <p>{@code -Dreplicas.rounds} sets the number of rounds. A round has as many kills as {@code -Dreplicas.kills} says,
 * and each other fault once. {@code -Dreplicas.seed} decides which nodes are affected.
 */
@Tag("slow")
class ReplicatedQueuesIT {
    private static final int ROUNDS = Integer.getInteger("replicas.rounds", 1);
    private static final int KILLS = Integer.getInteger("replicas.kills", 2);
    private static final long SEED = Long.getLong("replicas.seed", 1);
    private static final List<String> QUEUES = List.of("q0", "q1", "q2");
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");

    @TempDir
    private Path folder;

    private final SplittableRandom random = new SplittableRandom(SEED);
    private ThreeNodes cluster;
    private ClusterTraffic load;

    /** Null if pika is not installed. */
    private PikaLoad pika;

    @BeforeEach
    void start() throws Exception {
        cluster = new ThreeNodes(folder);
        for (int i = 0; i < QUEUES.size(); i++) {
            try (Connection connection = cluster.all().get((i + 1) % 3).connect()) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare("orders", "x-consistent-hash", true);
                channel.queueDeclare(QUEUES.get(i), true, false, false, QUORUM);
                channel.queueBind(QUEUES.get(i), "orders", "10");
            }
        }
        load = new ClusterTraffic(cluster.all(), "orders", QUEUES, true);
        if (Installed.has("pika (python3-pika)", Installed.python(), "-c", "import pika")) {
            pika = new PikaLoad(cluster.all(), "quorum");
        }
        awaitProgress();
    }

    @AfterEach
    void end() throws Exception {
        if (pika != null) {
            pika.close();
        }
        cluster.end();
    }

    @Test
    @Timeout(value = 6, unit = TimeUnit.HOURS) // Long enough for hundreds of kills; each wait has its own limit.
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void noFaultCausesALostMessageANackOrACancel() throws Exception {
        for (int round = 1; round <= ROUNDS; round++) {
            for (int i = 1; i <= KILLS; i++) {
                kill(i % 10 == 0 ? cluster.all() : List.of(anyLeader()));
                passed(round, "kill " + i);
            }
            for (boolean outward : List.of(true, false)) {
                partition(outward);
                passed(round, outward ? "a leader that cannot send" : "a leader that cannot receive");
            }
            stop();
            passed(round, "SIGSTOP");
            flipBit("damaged" + round);
            passed(round, "a flipped bit");
            wipe();
            passed(round, "a wiped disk");
        }
        load.check();
        if (pika != null) {
            pika.check();
        }
    }

    private void passed(int round, String fault) throws IOException {
        awaitProgress();
        System.out.printf("-Dreplicas.seed=%d, round %d: %s%n", SEED, round, fault);
    }

    private void awaitProgress() throws IOException {
        load.awaitProgress();
        if (pika != null) {
            pika.awaitProgress();
        }
    }

    private void kill(List<NodeProcess> nodes) throws Exception {
        for (NodeProcess node : nodes) {
            node.kill();
        }
        for (NodeProcess node : nodes) {
            cluster.start(node);
        }
        nodes.forEach(NodeProcess::awaitReady);
    }

    /** Blocks all traffic from a leader to the others, or from them to it, until another node leads. */
    private void partition(boolean outward) {
        String queue = anyQueue();
        awaitInSync(queue);
        NodeProcess leader = leader(queue);
        for (NodeProcess other : cluster.others(leader)) {
            NodeProcess from = outward ? leader : other;
            NodeProcess to = outward ? other : leader;
            cluster.proxy(to).cut(from.name, Direction.TO_NODE);
            cluster.proxy(from).cut(to.name, Direction.FROM_NODE);
        }
        awaitFailover(queue, leader);
        cluster.all().forEach(node -> cluster.proxy(node).mend());
    }

    private void stop() throws Exception {
        String queue = anyQueue();
        NodeProcess leader = leader(queue);
        leader.signal("STOP");
        awaitFailover(queue, leader);
        leader.signal("CONT");
    }

    /**
     * Flips a bit in the message log of a queue's leader. Leadership is then transferred away and back, which forces
     * that node to read the queue's backlog from the damaged file.
     */
    private void flipBit(String queue) throws Exception {
        NodeProcess leader = anyLeader();
        NodeProcess other = cluster.others(leader).get(0);
        List<String> bodies =
                IntStream.range(0, 20).mapToObj(i -> queue + ":" + i + ";").toList();
        try (Connection connection = leader.connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(queue, true, false, false, QUORUM);
            channel.confirmSelect();
            for (String body : bodies) {
                channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, body.getBytes(ISO_8859_1));
            }
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            awaitInSync(queue);
            assertThat(flipBit(leader, bodies.get(7))).as("damaged records").isPositive();
            transfer(queue, other);
            transfer(queue, leader);
            BlockingQueue<String> received = new LinkedBlockingQueue<>();
            channel.basicConsume(
                    queue, true, (tag, message) -> received.add(new String(message.getBody(), ISO_8859_1)), tag -> {});
            for (String body : bodies) {
                assertThat(received.poll(Timeouts.SECONDS, TimeUnit.SECONDS)).isEqualTo(body);
            }
        }
        assertThat(leader.log()).containsPattern("Restored the damaged message .*'" + queue + "'");
        leader.kill();
        CommandLineRun repair =
                CommandLineRun.of("store", "repair", leader.directory().toString(), "--yes");
        assertThat(repair.code()).as(repair.out() + repair.err()).isZero();
        cluster.start(leader).awaitReady();
    }

    private static int flipBit(NodeProcess node, String text) throws IOException {
        List<Path> segments;
        try (Stream<Path> files = Files.list(node.directory().resolve("messages"))) {
            segments = files.filter(file -> file.toString().endsWith(".log")).toList();
        }
        int flipped = 0;
        for (Path segment : segments) {
            int at = Files.exists(segment)
                    ? Files.readString(segment, ISO_8859_1).indexOf(text)
                    : -1;
            if (at >= 0) {
                try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
                    file.seek(at);
                    file.write(text.charAt(0) ^ 1);
                }
                flipped++;
            }
        }
        return flipped;
    }

    private void wipe() throws Exception {
        NodeProcess lost = anyLeader();
        NodeProcess other = cluster.others(lost).get(0);
        lost.kill();
        DiskStore.delete(lost.directory());
        NodeProcess.await(
                "the cluster forgets " + lost.name,
                () -> List.of(204, 404).contains(other.status("DELETE", "cluster/nodes/" + lost.name, null)));
        cluster.start(lost, "--join", "127.0.0.1:" + other.clusterPort).awaitReady();
        other.awaitVotes(3);
        for (JsonNode queue : other.get("queues")) {
            awaitInSync(queue.path("name").asText());
        }
    }

    private String anyQueue() {
        return QUEUES.get(random.nextInt(QUEUES.size()));
    }

    private NodeProcess anyLeader() {
        return leader(anyQueue());
    }

    private NodeProcess leader(String queue) {
        List<NodeProcess> found = new ArrayList<>();
        NodeProcess.await(queue + " has a leader", () -> {
            String name = describe(cluster.all().get(0), queue).path("leader").asText();
            cluster.all().stream().filter(node -> node.name.equals(name)).forEach(found::add);
            return !found.isEmpty();
        });
        return found.get(0);
    }

    private void awaitFailover(String queue, NodeProcess old) {
        List<NodeProcess> others = cluster.others(old);
        NodeProcess.await("another node leads " + queue, () -> {
            String name = describe(others.get(0), queue).path("leader").asText();
            return others.stream().anyMatch(node -> node.name.equals(name));
        });
    }

    private void awaitInSync(String queue) {
        NodeProcess.await(
                queue + " has three replicas in sync",
                () -> describe(cluster.all().get(0), queue).path("in_sync").size() == 3);
    }

    private void transfer(String queue, NodeProcess to) {
        NodeProcess.await(to.name + " leads " + queue, () -> {
            CommandLineRun.of("queues", "transfer_leadership", queue, to.name, "--uri", to.uri());
            return leader(queue) == to;
        });
    }

    private static JsonNode describe(NodeProcess node, String queue) {
        return node.get("queues/%2F/" + queue);
    }
}
