package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backs up a cluster under load and restores it, by the steps of docs/operate/backup.md. */
@Tag("slow")
class ClusterRestoreTest {
    private static final int NODES = 3;
    private static final int CONFIRMED_BEFORE = 5;
    private static final int MOST_ROUNDS_PER_BACKUP = 10;

    @TempDir
    private Path folder;

    private final List<Integer> clusterPorts = List.of(Ports.free(), Ports.free(), Ports.free());
    private final List<JumpMq> nodes = new CopyOnWriteArrayList<>();
    private final List<Connection> connections = new ArrayList<>();
    private final List<String> queues = new ArrayList<>();
    private int rounds;

    @AfterEach
    void stop() {
        connections.forEach(Connection::abort);
        connections.clear();
        nodes.forEach(JumpMq::close);
        nodes.clear();
    }

    @Test
    void everyRestoredQueueHasTheMessagesConfirmedBeforeTheFirstNodesBackup() throws Exception {
        for (int number = 1; number <= NODES; number++) {
            start("live", number);
        }
        EmbeddedCluster.awaitVoters(nodes);
        for (int number = 1; number <= NODES; number++) {
            Channel local = channel(nodes.get(number - 1));
            for (String type : List.of("classic", "quorum")) {
                queues.add(type + "-" + number);
                local.queueDeclare(type + "-" + number, true, false, false, Map.of("x-queue-type", type));
            }
        }
        Channel publisher = channel(nodes.get(0));
        while (rounds < CONFIRMED_BEFORE) {
            publishRound(publisher);
        }
        for (int number = 1; number <= NODES; number++) {
            publisher.exchangeDeclare("before-copy-" + number, "fanout", true);
            awaitAllReplicasInSync();
            backUpUnderLoad(number, publisher);
        }
        publisher.exchangeDeclare("after-the-copies", "fanout", true);
        stop();
        assertThat(CommandLineRun.of(
                                "store",
                                "mark-restored",
                                folder.resolve("live/n1").toString())
                        .code())
                .isZero();
        assertThat(folder.resolve("live/n1/consensus/restored")).exists();

        Path mark = folder.resolve("copy/n1/consensus/restored");
        assertThat(mark).exists();
        List<CompletableFuture<JumpMq>> starts = IntStream.range(1, NODES)
                .mapToObj(number ->
                        CompletableFuture.supplyAsync(() -> start("copy", number), task -> new Thread(task).start()))
                .toList();
        starts.forEach(CompletableFuture::join);
        reportsThatItWaitsForTheThirdNode();
        start("copy", NODES);
        await().untilAsserted(() -> assertThat(mark).doesNotExist());

        awaitAllReplicasInSync();
        for (JumpMq node : nodes) {
            await().untilAsserted(() -> assertThat(Api.of(node).get("exchanges").text())
                    .contains("before-copy-" + NODES)
                    .doesNotContain("after-the-copies"));
        }
        Channel client = channel(nodes.get(0));
        // Publish the number -1 to each queue. It marks the queue's end, and shows that the queue accepts new messages.
        rounds = -1;
        publishRound(client);
        for (String queue : queues) {
            List<Integer> numbers = new CopyOnWriteArrayList<>();
            client.basicConsume(
                    queue,
                    true,
                    (tag, delivery) -> numbers.add(Integer.parseInt(new String(delivery.getBody(), UTF_8))),
                    tag -> {});
            await().until(() -> numbers.contains(-1));
            assertThat(numbers.subList(0, numbers.size() - 1))
                    .as(queue)
                    .hasSizeGreaterThanOrEqualTo(CONFIRMED_BEFORE)
                    .isEqualTo(IntStream.range(0, numbers.size() - 1).boxed().toList());
        }
    }

    private void reportsThatItWaitsForTheThirdNode() {
        Api api = Api.of(nodes.get(0));
        await().untilAsserted(() -> assertThat(api.get("cluster").json().findValues("reachable"))
                .filteredOn(JsonNode::asBoolean)
                .hasSizeGreaterThanOrEqualTo(2));
        assertThat(api.get("health/checks/quorum-queues-without-elected-leaders")
                        .expect(503)
                        .text())
                .contains("quorum-1", "quorum-2", "quorum-3");
        assertThat(CommandLineRun.of("cluster", "forget", "n3", "--uri", uri(nodes.get(0)))
                        .out())
                .contains("messages that only n3 has will be lost")
                .doesNotContain("but no messages");
    }

    private JumpMq start(String directories, int number) {
        Map<String, String> settings = Map.of(
                "cluster.secret_file",
                folder.resolve("secret").toString(),
                "cluster.port",
                "127.0.0.1:" + clusterPorts.get(number - 1));
        try {
            JumpMq node = EmbeddedCluster.startNode(
                    number,
                    folder.resolve(directories),
                    settings,
                    number == 1 ? null : "127.0.0.1:" + clusterPorts.get(0));
            nodes.add(node);
            return node;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void backUpUnderLoad(int number, Channel publisher) throws Exception {
        String copy = folder.resolve("copy/n" + number).toString();
        CompletableFuture<CommandLineRun> backup = CompletableFuture.supplyAsync(
                () -> CommandLineRun.of("store", "backup", copy, "--uri", uri(nodes.get(number - 1))));
        for (int round = 0; round < MOST_ROUNDS_PER_BACKUP && !backup.isDone(); round++) {
            publishRound(publisher);
        }
        assertThat(backup.get().code()).as("%s", backup.get()).isZero();
    }

    private void publishRound(Channel channel) throws Exception {
        for (String queue : queues) {
            channel.basicPublish(
                    "",
                    queue,
                    MessageProperties.PERSISTENT_BASIC,
                    Integer.toString(rounds).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        rounds++;
    }

    private void awaitAllReplicasInSync() {
        for (int number = 1; number <= NODES; number++) {
            String path = "queues/%2F/quorum-" + number;
            await().untilAsserted(() -> assertThat(
                            Api.of(nodes.get(0)).get(path).json().path("in_sync"))
                    .as(path)
                    .hasSize(NODES));
        }
    }

    private static String uri(JumpMq node) {
        return "http://127.0.0.1:" + node.managementPort();
    }

    private Channel channel(JumpMq node) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(node.uri());
        factory.setAutomaticRecoveryEnabled(false);
        Connection connection = factory.newConnection();
        connections.add(connection);
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        return channel;
    }
}
