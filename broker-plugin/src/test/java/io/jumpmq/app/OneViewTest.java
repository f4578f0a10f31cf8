package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes in this process, which authenticate each other by certificates. Each node reports on and manages the
 * whole cluster.
 */
@Tag("slow")
class OneViewTest {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final List<JumpMq> NODES = new ArrayList<>();

    private static Connection connection(int node, String name) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(NODES.get(node).uri());
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection(name);
    }

    private static HttpResponse<String> ask(int node, String method, String path) throws Exception {
        return ask(node, method, path, "");
    }

    private static HttpResponse<String> ask(int node, String method, String path, String body) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + NODES.get(node).managementPort() + "/api/" + path);
        return HTTP.send(
                HttpRequest.newBuilder(uri)
                        .header(
                                "Authorization",
                                "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static JsonNode get(int node, String path) throws Exception {
        HttpResponse<String> response = ask(node, "GET", path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return MAPPER.readTree(response.body());
    }

    private static List<String> texts(JsonNode list, String field) {
        List<String> all = new ArrayList<>();
        list.forEach(item -> all.add(item.path(field).asText()));
        return all;
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        TestCertificate certificate = TestCertificate.of(folder, "node", 90);
        String certificates = certificate.certificate().toString();
        NODES.addAll(EmbeddedCluster.start(
                3,
                folder,
                Map.of(
                        "cluster.ssl_options.certfile",
                        certificates,
                        "cluster.ssl_options.keyfile",
                        certificate.key().toString(),
                        "cluster.ssl_options.cacertfile",
                        certificates)));
        try (Connection connection = connection(1, "setup")) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("orders", "x-consistent-hash", true);
            channel.queueDeclare("here", true, false, false, Map.of());
            channel.queueBind("here", "orders", "2");
        }
        try (Connection connection = connection(2, "setup")) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("there", true, false, false, Map.of());
            channel.queueBind("there", "orders", "1", Map.of("x-await", "all"));
        }
    }

    @AfterAll
    static void stop() {
        NODES.forEach(JumpMq::close);
    }

    @Test
    void eachNodeReportsAllNodes() throws Exception {
        for (int i = 0; i < 3; i++) {
            assertThat(texts(get(i, "nodes"), "name")).containsExactly("n1", "n2", "n3");
            assertThat(get(i, "nodes/n3").path("running").asBoolean()).isTrue();
            assertThat(ask(i, "GET", "nodes/n4").statusCode()).isEqualTo(404);
            assertThat(get(i, "overview").path("cluster_name").asText()).isEqualTo("n1");
            JsonNode ring = get(i, "rings/%2F/orders/nodes");
            assertThat(ring.path("verdict").asText()).isEqualTo("same");
            assertThat(texts(ring.path("nodes"), "epoch")).containsExactly("2", "2", "2");
        }
    }

    private static void put(int node, String path, String body) throws Exception {
        HttpResponse<String> response = ask(node, "PUT", path, body);
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    }

    private static boolean isLetIn(int node) throws Exception {
        try (Connection connection = connection(node, "one more")) {
            return connection.isOpen();
        } catch (IOException e) {
            assertThat(e).hasStackTraceContaining("limit");
            return false;
        }
    }

    @Test
    void limitsCountConnectionsToAllNodes() throws Exception {
        for (String limits : List.of("vhost-limits/%2F", "user-limits/guest")) {
            try (Connection first = connection(1, "first")) {
                put(0, limits + "/max-connections", "{\"value\":1}");
                Awaitility.await().until(() -> !isLetIn(2));
                assertThat(first.isOpen()).isTrue();
            }
            Awaitility.await().until(() -> isLetIn(2));
            assertThat(ask(0, "DELETE", limits + "/max-connections").statusCode())
                    .isEqualTo(204);
        }
    }

    @Test
    void theAlarmsCheckCoversAllNodes() throws Exception {
        put(2, "ctl/environment/disk_free_limit.absolute", "{\"value\":\"1000TB\"}");
        Awaitility.await()
                .until(() -> ask(0, "GET", "health/checks/alarms").body().contains("\"node\":\"n3\""));
        assertThat(ask(0, "GET", "health/checks/local-alarms").statusCode()).isEqualTo(200);
        put(2, "ctl/environment/disk_free_limit.absolute", "{\"value\":\"1MB\"}");
        Awaitility.await().until(() -> ask(0, "GET", "health/checks/alarms").statusCode() == 200);
    }

    @Test
    void aRunningNodeCannotBeForgotten() throws Exception {
        HttpResponse<String> refused = ask(0, "DELETE", "cluster/nodes/n3");
        assertThat(refused.statusCode()).isEqualTo(400);
        assertThat(refused.body()).contains("node 'n3' is running", "jumpmq cluster leave");
    }

    @Test
    void aQueueIsReportedByItsLeaderAndCountedOnce() throws Exception {
        try (Connection connection = connection(0, "publisher")) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.basicPublish("", "here", null, new byte[7]);
            channel.basicPublish("", "there", null, new byte[7]);
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        }
        for (int i = 0; i < 3; i++) {
            JsonNode queues = get(i, "queues?sort=name");
            assertThat(texts(queues, "name")).containsExactly("here", "there");
            assertThat(texts(queues, "node")).containsExactly("n2", "n3");
            assertThat(texts(queues, "messages")).containsExactly("1", "1");
            assertThat(get(i, "overview").at("/queue_totals/messages").asInt()).isEqualTo(2);
            assertThat(get(i, "overview").at("/object_totals/queues").asInt()).isEqualTo(2);
            assertThat(get(i, "vhosts").at("/0/messages").asInt()).isEqualTo(2);
            assertThat(get(i, "queues/%2F/there").path("messages").asInt()).isEqualTo(1);
        }
    }

    @Test
    void aConnectionIsSeenAndClosedFromEverywhere() throws Exception {
        CountDownLatch closed = new CountDownLatch(1);
        Connection far = connection(2, "far");
        far.addShutdownListener(cause -> closed.countDown());
        try (Connection near = connection(0, "near")) {
            far.createChannel().basicConsume("here", true, (tag, message) -> {}, tag -> {});
            near.createChannel();
            JsonNode page = get(0, "connections?page=1&page_size=1&name=ar&sort=user_provided_name");
            assertThat(page.path("filtered_count").asInt()).isEqualTo(2);
            assertThat(texts(page.path("items"), "user_provided_name")).containsExactly("far");
            assertThat(texts(get(1, "queues/%2F/here").path("consumer_details"), "prefetch_count"))
                    .hasSize(1);
            String name = page.at("/items/0/name").asText();
            assertThat(get(1, "connections/" + URLEncoder.encode(name, UTF_8).replace("+", "%20"))
                            .path("node")
                            .asText())
                    .isEqualTo("n3");
            assertThat(ask(
                                    0,
                                    "DELETE",
                                    "connections/"
                                            + URLEncoder.encode(name, UTF_8).replace("+", "%20"))
                            .statusCode())
                    .isEqualTo(204);
            assertThat(closed.await(Timeouts.SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(near.isOpen()).isTrue();
        }
    }

    private static String printed(String command) {
        String line = command + " --uri http://127.0.0.1:" + NODES.get(0).managementPort();
        return CommandLineRun.of(line.split(" ", -1)).out();
    }

    @Test
    void commandsReportOnAllNodes() {
        assertThat(printed("cluster forget n3"))
                .contains("'there' in virtual host '/'")
                .doesNotContain("'here'");
        assertThat(printed("ctl forget_cluster_node n3")).contains("Queue 'there'");
        assertThat(printed("ctl cluster_status")).containsPattern("n1: \\w+, applied index \\d+, incarnation \\d+");
        assertThat(printed("ring preview orders here=3")).contains("All 3 nodes have it", "n3: epoch 2");
        assertThat(printed("ring preview orders here=3 --format json")).contains("\"moved\"", "\"verdict\"", "\"n3\"");
        assertThat(printed("ring check orders --format json"))
                .contains("\"n1\"", "\"n2\"", "\"n3\"", "digest", "epoch");
    }

    private static String digestOfAllNodes() throws Exception {
        List<JsonNode> rings = get(0, "nodes").findValues("rings");
        assertThat(rings).hasSize(3).containsOnly(rings.get(0));
        return rings.get(0).path("digest").asText();
    }

    @Test
    void aRingChangeIsReportedForEachNode() throws Exception {
        String definitions = "{\"exchanges\":[{\"vhost\":\"/\",\"name\":\"new\",\"type\":\"x-consistent-hash\"}]}";
        assertThat(ask(0, "POST", "definitions?await=all", definitions).statusCode())
                .isEqualTo(204);
        assertThat(texts(get(2, "rings/%2F/new/nodes").path("nodes"), "epoch")).containsExactly("0", "0", "0");
        String before = digestOfAllNodes();

        JsonNode answer = MAPPER.readTree(ask(1, "PUT", "rings/%2F/new/weights", "{\"weights\":{\"here\":1}}")
                .body());
        assertThat(texts(answer.path("nodes"), "name")).containsExactly("n1", "n2", "n3");
        assertThat(answer.at("/nodes/1/epoch").asInt()).isEqualTo(1);
        Awaitility.await().untilAsserted(() -> assertThat(digestOfAllNodes()).isNotEqualTo(before));
    }

    @Test
    void metricsReportTheClustersState() {
        HttpRequest scrape = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + NODES.get(1).prometheusPort() + "/metrics"))
                .build();
        Awaitility.await()
                .untilAsserted(() -> assertThat(HTTP.send(scrape, HttpResponse.BodyHandlers.ofString())
                                .body()
                                .lines()
                                .filter(line -> line.startsWith("jumpmq_cluster")))
                        .contains(
                                "jumpmq_cluster_members 3.0",
                                "jumpmq_cluster_reachable_members 3.0",
                                "jumpmq_cluster_quorum 1.0",
                                "jumpmq_cluster_alarms 0.0",
                                "jumpmq_cluster_ignored_extensions_total 0.0"));
    }
}
