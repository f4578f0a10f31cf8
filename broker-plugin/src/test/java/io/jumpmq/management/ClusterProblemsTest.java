package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The list of problems covers all nodes, and says when it cannot. */
@Tag("slow")
class ClusterProblemsTest {
    private static List<String> rows(JsonNode list) {
        return list.path("problems")
                .valueStream()
                .map(row -> row.path("kind").asText() + " " + row.path("name").asText())
                .toList();
    }

    private static void awaitRows(Api api, String... rows) {
        await().untilAsserted(() -> assertThat(rows(api.get("problems").json())).containsExactly(rows));
    }

    private static List<JumpMq> start(Path folder) throws Exception {
        return EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.await", "all"));
    }

    @Test
    void aRingIsNotCalledUnservedWhileANodeIsSilent(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = start(folder);
        try {
            Api first = Api.of(nodes.get(0));
            first.put("exchanges/%2F/ring", "{\"type\": \"x-consistent-hash\"}").expect(201);
            first.put("queues/%2F/near", "{\"durable\": true}").expect(201);
            first.post("bindings/%2F/e/ring/q/near", "{\"routing_key\": \"1\"}").expect(201);
            first.post("exchanges/%2F/ring/publish", """
                            {"routing_key": "k", "properties": {}, "payload": "m", "payload_encoding": "string"}""").expect(200);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> first.get("problems").json().toString().contains("Start the ring's consumers."));

            nodes.get(2).close();
            awaitRows(first, "node_absent n3", "no_consumers near");
            JsonNode row = first.get("problems").json().at("/problems/1");
            assertThat(row.path("cause").asText()).contains("other queues have consumers is unknown");
            assertThat(row.path("advice").asText()).startsWith("Start its consumer. If such a wait is normal");
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }

    @Test
    void theOldestOfManyUnservedQueuesAreListedAndTheOthersAreCounted(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = start(folder);
        try {
            addUnservedQueues(nodes.get(1), "oldest", 5);
            addUnservedQueues(nodes.get(0), "old", 5);
            addUnservedQueues(nodes.get(1), "new", 210);

            for (JumpMq node : nodes) {
                JsonNode list = await().atMost(Duration.ofMinutes(1))
                        .until(
                                () -> Api.of(node).get("problems").json(),
                                now -> now.path("omitted").asInt() == 20);
                assertThat(rows(list))
                        .hasSize(200)
                        .filteredOn(row -> row.contains(" old"))
                        .hasSize(10);
            }
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }

    private static void addUnservedQueues(JumpMq node, String prefix, int count) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(node.uri());
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.exchangeDeclare("ring", "x-consistent-hash", true);
            for (int i = 0; i < count; i++) {
                channel.queueDeclare(prefix + i, true, false, false, Map.of());
                channel.queueBind(prefix + i, "ring", "1");
                channel.basicPublish("", prefix + i, null, new byte[1]);
            }
            channel.waitForConfirmsOrDie();
        }
    }

    @Test
    void aWeightThatClientsOfTwoNodesChangeBackAndForthIsOneRowEverywhere(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = start(folder);
        try {
            Api first = Api.of(nodes.get(0));
            first.put("exchanges/%2F/ring", "{\"type\": \"x-consistent-hash\"}").expect(201);
            first.put("queues/%2F/q", "{\"durable\": true}").expect(201);
            for (int start = 0; start < 4; start++) {
                Api.of(nodes.get(start % 2))
                        .post("bindings/%2F/e/ring/q/q", "{\"routing_key\": \"%d\"}".formatted(25 - start % 2 * 5))
                        .expect(201);
            }
            nodes.forEach(node -> awaitRows(Api.of(node), "weight_flapping q"));
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }

    @Test
    void aRingQueueWithoutAConsumerIsListedAsSoonAsItHasANewLeader(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = start(folder);
        try {
            Api first = Api.of(nodes.get(0));
            Api second = Api.of(nodes.get(1));
            first.put("exchanges/%2F/ring", "{\"type\": \"x-consistent-hash\"}").expect(201);
            first.put("queues/%2F/left", "{\"durable\": true, \"arguments\": {\"x-queue-type\": \"quorum\"}}")
                    .expect(201);
            first.post("bindings/%2F/e/ring/q/left", "{\"routing_key\": \"1\"}").expect(201);
            first.post("exchanges/%2F/ring/publish", """
                            {"routing_key": "k", "properties": {}, "payload": "m", "payload_encoding": "string"}""").expect(200);

            await().atMost(Duration.ofMinutes(1)).until(() -> {
                JsonNode queue = second.get("queues/%2F/left").json();
                if (!queue.path("leader").asText().equals("n2")) {
                    first.put("queues/quorum/%2F/left/leader", "{\"node\": \"n2\"}");
                    return false;
                }
                return queue.path("state").asText().equals("running")
                        && queue.path("messages_ready").asInt() == 1;
            });
            JsonNode list = await().until(
                            () -> second.get("problems").json(),
                            now -> now.path("unanswered_nodes").isEmpty()
                                    && !rows(now).contains("queues_down /"));
            assertThat(rows(list)).containsExactly("no_consumers left");
            JsonNode row = list.at("/problems/0");
            assertThat(row.path("severity").asText())
                    .isEqualTo(row.path("age_milliseconds").asLong() < 10_000 ? "warning" : "critical");
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }

    @Test
    void everyNodeShowsThatAQueueDropsItsMessages(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = start(folder);
        try {
            Api.of(nodes.get(0))
                    .put("queues/%2F/jobs", "{\"durable\": true, \"arguments\": {\"x-queue-type\": \"elastic\"}}")
                    .expect(201);
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(nodes.get(1).uri());
            try (Connection connection = factory.newConnection()) {
                Channel worker = connection.createChannel();
                worker.basicConsume(
                        "jobs",
                        false,
                        (tag, got) -> worker.basicReject(got.getEnvelope().getDeliveryTag(), false),
                        tag -> {});
                Channel publisher = connection.createChannel();
                for (int message = 0; message < 20; message++) {
                    publisher.basicPublish("", "jobs", null, new byte[1]);
                }
                for (JumpMq node : nodes) {
                    Api api = Api.of(node);
                    await().untilAsserted(
                                    () -> assertThat(api.get("problems").text()).contains("dropped 20 of 20"));
                    awaitRows(api, "dropping jobs");
                    assertThat(api.get("queues/%2F/jobs").json().path("verdict").asText())
                            .isEqualTo("dropping");
                    assertThat(api.get("queues").json().at("/0/verdict").asText())
                            .isEqualTo("dropping");
                    assertThat(api.get("queues/%2F/jobs/members")
                                    .json()
                                    .at("/verdict/kind")
                                    .asText())
                            .isEqualTo("dropping");
                }
            }
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }

    @Test
    void aQueueThatWaitsForAFullFollowerIsDownUntilItIsPurged(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = start(folder);
        try {
            Api first = Api.of(nodes.get(0));
            first.put("queues/%2F/q", "{\"durable\": true, \"arguments\": {\"x-queue-type\": \"quorum\"}}")
                    .expect(201);
            awaitInSync(first, 3);
            Api.of(nodes.get(2))
                    .put("ctl/environment/disk_free_limit.absolute", "{\"value\": \"100000GB\"}")
                    .expect(204);
            awaitInSync(first, 2);
            String body = "x".repeat(1 << 20);
            for (int i = 0; i < 20; i++) {
                first.post("exchanges/%2F/amq.default/publish", """
                                {"routing_key": "q", "properties": {}, "payload": "%s", "payload_encoding": "string"}""".formatted(body))
                        .expect(200);
            }

            nodes.get(1).close();
            await().untilAsserted(() -> assertThat(adviceForDownQueues(first))
                    .singleElement()
                    .asString()
                    .startsWith("Start the nodes"));
            first.delete("cluster/nodes/n2").expect(204);
            await().untilAsserted(() -> assertThat(adviceForDownQueues(first))
                    .singleElement()
                    .asString()
                    .startsWith("Their nodes are running"));

            first.delete("queues/%2F/q/contents").expect(204);
            await().untilAsserted(() -> assertThat(adviceForDownQueues(first)).isEmpty());
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }

    private static void awaitInSync(Api api, int replicas) {
        await().until(() -> api.get("queues/%2F/q").json().path("in_sync").size() == replicas);
    }

    private static List<String> adviceForDownQueues(Api api) {
        return api.get("problems")
                .json()
                .path("problems")
                .valueStream()
                .filter(row -> row.path("kind").asText().equals("queues_down"))
                .map(row -> row.path("advice").asText())
                .toList();
    }

    @Test
    void aNodeListsTheProblemsOfOthersAndThenTheirAbsence(@TempDir Path folder) throws Exception {
        List<JumpMq> nodes = start(folder);
        try {
            Api first = Api.of(nodes.get(0));
            Api third = Api.of(nodes.get(2));
            awaitRows(first);
            third.put("queues/%2F/far", "{\"durable\": true}").expect(201);
            third.put("queues/%2F/far/pause", "{}").expect(204);
            awaitRows(first, "paused far");
            first.put("users/reader", "{\"password\": \"p\", \"tags\": \"management\"}");
            first.put("permissions/%2F/reader", "{\"configure\": \"\", \"read\": \"far\", \"write\": \"\"}");
            await().untilAsserted(() -> assertThat(
                            first.as("reader", "p").get("problems").text())
                    .contains("You lack write permission on the queue for this step."));

            nodes.get(2).close();
            awaitRows(first, "node_absent n3", "queues_down /");
            assertThat(first.get("problems").json().path("unanswered_nodes").toString())
                    .isEqualTo("[\"n3\"]");
            await().until(() -> first.get("problems")
                            .json()
                            .at("/problems/0/age_milliseconds")
                            .asLong()
                    > 0);
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }
}
