package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three processes with clients on each. Queues move between nodes under load, and while their nodes are killed. */
@Tag("slow")
class MovingQueueIT {
    private static final int QUEUES = 3;
    private static final int KEYS = 50;
    private static final int BATCH = 50;
    private static final int BACKLOG = 10_000;

    private static final List<NodeProcess> NODES = new ArrayList<>();

    private final Set<String> received = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> last = new ConcurrentHashMap<>();
    private final Map<String, String> queueOf = new ConcurrentHashMap<>();
    private final Queue<String> wrong = new ConcurrentLinkedQueue<>();
    private volatile boolean isOver;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        NodeProcess.startThree(folder, NODES);
    }

    @AfterAll
    static void end() throws Exception {
        for (NodeProcess node : NODES) {
            node.kill();
        }
    }

    @Test
    void clientsDoNotNoticeWhileARingsQueueMovesBetweenNodes() throws Exception {
        try (Connection connection = NODES.get(0).connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("ring", "x-consistent-hash", true);
            for (int i = 0; i < QUEUES; i++) {
                channel.queueDeclare("q" + i, true, false, false, Map.of());
                channel.queueBind("q" + i, "ring", "10");
            }
        }
        NODES.forEach(node -> node.awaitBindings("ring", QUEUES));
        List<Future<Integer>> publishers = new ArrayList<>();
        List<Connection> consuming = new ArrayList<>();
        for (int i = 0; i < QUEUES; i++) {
            consuming.add(NODES.get(i).connect());
            consume(consuming.get(i).createChannel(), "q" + i);
        }
        ExecutorService threads = Executors.newFixedThreadPool(NODES.size());
        NODES.forEach(node -> publishers.add(threads.submit(() -> publish(node))));
        for (String home : List.of("n2", "n3", "n1")) {
            assertThat(move("q0", home).out()).startsWith("Queue 'q0' is on node " + home + ", after ");
        }
        isOver = true;
        int sent = 0;
        for (Future<Integer> publisher : publishers) {
            sent += publisher.get(60, TimeUnit.SECONDS);
        }
        threads.shutdown();
        int all = sent;
        NodeProcess.await("all has come", () -> received.size() == all);
        for (Connection connection : consuming) {
            connection.close();
        }
        assertThat(wrong).isEmpty();
        assertThat(queueOf.values()).as("queues with keys").contains("q0");
    }

    /** Kills first the target node and then the source node, while messages are in transit. */
    @Test
    @Tag("sweep")
    void aBacklogArrivesInOrderAlthoughSourceAndTargetNodesAreKilled() throws Exception {
        try (Connection connection = NODES.get(0).connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("backlog", true, false, false, Map.of());
            channel.confirmSelect();
            for (int i = 0; i < BACKLOG; i++) {
                channel.basicPublish("", "backlog", MessageProperties.PERSISTENT_BASIC, body(i));
            }
            channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(60));
        }
        assertThat(NODES.get(2).status("PUT", "queues/%2F/backlog/home", "{\"node\":\"n2\"}"))
                .isEqualTo(204);
        NODES.get(1).kill();
        NodeProcess.await(
                "it is missed", () -> move("backlog", "n2", "--no-wait").err().contains("node 'n2' is unreachable"));
        NODES.get(1).start();
        NodeProcess.await(
                "messages go there",
                () -> NODES.get(0).get("cluster").at("/moves/0/messages_left").asInt() < BACKLOG);
        NODES.get(0).kill();
        NODES.get(0).start().awaitReady();
        NODES.get(1).awaitReady();
        assertThat(move("backlog", "n2", "--format", "json").out()).contains("\"node\" : \"n2\"", "\"done\" : true");
        try (Connection connection = NODES.get(2).connect()) {
            Reachable.await(connection, List.of("backlog"));
            Channel channel = connection.createChannel();
            BlockingQueue<byte[]> found = new LinkedBlockingQueue<>();
            channel.basicConsume("backlog", true, (tag, message) -> found.add(message.getBody()), tag -> {});
            for (int i = 0; i < BACKLOG; i++) {
                assertThat(found.poll(60, TimeUnit.SECONDS)).isEqualTo(body(i));
            }
            assertThat(channel.queueDeclarePassive("backlog").getMessageCount()).isZero();
        }
    }

    /** A body that is large enough for the move of a backlog to take some time. */
    private static byte[] body(int number) {
        return Arrays.copyOf(text(number), 1_000);
    }

    @Test
    void anImpossibleMoveIsRefusedWithItsReason() throws Exception {
        try (Connection connection = NODES.get(0).connect()) {
            String mine = connection.createChannel().queueDeclare().getQueue();
            NodeProcess.await("n3 knows it", () -> NODES.get(2).status("GET", "queues/%2F/" + mine, null) == 200);
            assertThat(move(mine, "n2").err()).contains("is exclusive: it stays on the node of its connection");
            assertThat(move(mine, "n4").err()).contains("the cluster has no node 'n4'");
            assertThat(move("none", "n2")).satisfies(run -> {
                assertThat(run.err()).contains("no queue 'none' in vhost '/'");
                assertThat(run.code()).isNotZero();
            });
        }
    }

    private static byte[] text(int number) {
        return Integer.toString(number).getBytes(UTF_8);
    }

    /** Requests a move through a node that is neither its source nor its target. */
    private static CommandLineRun move(String queue, String to, String... options) {
        List<String> arguments = new ArrayList<>(
                List.of("cluster", "move", queue, to, "--uri", NODES.get(2).uri()));
        arguments.addAll(List.of(options));
        return CommandLineRun.of(arguments.toArray(String[]::new));
    }

    private int publish(NodeProcess node) throws Exception {
        int sent = 0;
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            AMQP.BasicProperties persistent = MessageProperties.PERSISTENT_BASIC;
            while (!isOver) {
                for (int i = 0; i < BATCH; i++) {
                    String key = node.name + "." + sent % KEYS;
                    channel.basicPublish("ring", key, persistent, text(sent++));
                }
                channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            }
        }
        return sent;
    }

    private void consume(Channel channel, String queue) throws Exception {
        channel.basicQos(100);
        channel.basicConsume(
                queue,
                false,
                (tag, message) -> {
                    String key = message.getEnvelope().getRoutingKey();
                    int number = Integer.parseInt(new String(message.getBody(), UTF_8));
                    boolean isNew = received.add(key + "-" + number);
                    if (!message.getEnvelope().isRedeliver()) {
                        Integer before = last.put(key, number);
                        note(!isNew, "twice, and not marked: " + key + "-" + number);
                        note(before != null && before > number, key + ": " + number + " after " + before);
                    }
                    String other = queueOf.putIfAbsent(key, queue);
                    note(other != null && !other.equals(queue), key + " in " + queue + " and " + other);
                    channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
                },
                tag -> note(true, queue + "'s consumer was cancelled"));
    }

    private void note(boolean isWrong, String what) {
        if (isWrong) {
            wrong.add(what);
        }
    }
}
