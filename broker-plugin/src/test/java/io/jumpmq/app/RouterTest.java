package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.runtime.Forwarder;
import io.jumpmq.cli.CommandLineRun;
import jakarta.jms.JMSContext;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes and two routers in this process, with real sockets and clients. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RouterTest {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir
    static Path folder;

    private static List<JumpMq> nodes;
    private static JumpMq node;
    private static JumpMq router;
    private static JumpMq otherRouter;

    private final List<Connection> connections = new ArrayList<>();
    private final CompletableFuture<Void> thaw = new CompletableFuture<>();

    @BeforeAll
    static void start() throws IOException {
        nodes = EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString()));
        node = nodes.get(0);
        router = startRouter("r1");
        otherRouter = startRouter("r2");
    }

    private static JumpMq startRouter(String name) throws IOException {
        return EmbeddedRouter.builder(name, EmbeddedCluster.address(node), folder.resolve("secret"))
                .management(0)
                .prometheus(0)
                .start();
    }

    @AfterEach
    void disconnect() {
        thaw.complete(null);
        connections.forEach(Connection::abort);
    }

    @AfterAll
    static void stop() {
        Stream.concat(Stream.of(router, otherRouter), nodes.stream()).forEach(JumpMq::close);
    }

    private Channel channel(JumpMq at) throws Exception {
        return channel(at, "guest");
    }

    private Channel channel(JumpMq at, String user) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(at.uri());
        factory.setUsername(user);
        factory.setAutomaticRecoveryEnabled(false);
        connections.add(factory.newConnection());
        Channel channel = connections.get(connections.size() - 1).createChannel();
        channel.confirmSelect();
        return channel;
    }

    private static HttpResponse<String> ask(int port, String method, String path, String body) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .header(
                                "Authorization",
                                "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static HttpResponse<String> api(JumpMq at, String method, String path, String body) throws Exception {
        return ask(at.managementPort(), method, "/api/" + path, body);
    }

    private static JsonNode get(JumpMq at, String path) throws Exception {
        return MAPPER.readTree(api(at, "GET", path, "").body());
    }

    private static CommandLineRun run(String... arguments) {
        return CommandLineRun.of(
                Stream.concat(Stream.of(arguments), Stream.of("--uri", "http://127.0.0.1:" + node.managementPort()))
                        .toArray(String[]::new));
    }

    /** Stops the router's catalog loop, and with it gossip and the uplink. Its clients and queue lanes go on. */
    private void freezeCatalog() {
        CompletableFuture<Void> frozen = new CompletableFuture<>();
        router.running()
                .node()
                .broker()
                .commands()
                .loop()
                .submit(
                        until -> {
                            frozen.complete(null);
                            until.join();
                        },
                        thaw);
        frozen.join();
    }

    /** A ring of the queues NAME0 and NAME1, on two nodes. */
    private void declareRing(String name, String queueType) throws Exception {
        for (int i = 0; i < 2; i++) {
            Channel channel = channel(nodes.get(i));
            channel.exchangeDeclare(name, "x-consistent-hash", true);
            channel.queueDeclare(name + i, true, false, false, Map.of("x-queue-type", queueType));
            channel.queueBind(name + i, name, "1");
        }
        channel(router).exchangeDeclare(name, "x-consistent-hash", true); // Brings the router up to date.
    }

    private static List<GetResponse> drain(Channel channel, String queue) throws IOException {
        List<GetResponse> all = new ArrayList<>();
        for (GetResponse next = channel.basicGet(queue, true); next != null; next = channel.basicGet(queue, true)) {
            all.add(next);
        }
        return all;
    }

    @Test
    void aClientDeclaresPublishesAndConsumesThroughARouter() throws Exception {
        Channel channel = channel(router);
        channel.queueDeclare("plain", true, false, false, null);
        channel.queueBind("plain", "amq.direct", "plain");
        channel.basicPublish("amq.direct", "plain", MessageProperties.PERSISTENT_BASIC, "hello".getBytes(UTF_8));
        channel.waitForConfirmsOrDie();
        assertThat(get(node, "queues/%2F/plain").path("node").asText()).isIn("n1", "n2", "n3");

        CompletableFuture<String> received = new CompletableFuture<>();
        channel.basicConsume(
                "plain", true, (tag, delivery) -> received.complete(new String(delivery.getBody(), UTF_8)), tag -> {});

        await().until(received::isDone);
        assertThat(received.get()).isEqualTo("hello");
        assertThatThrownBy(() -> channel.queueDeclare("plain", false, false, false, null))
                .rootCause()
                .hasMessageContaining("inequivalent arg 'durable'");
    }

    @Test
    void amqp10WorksThroughARouter() throws Exception {
        channel(router).queueDeclare("jms", true, false, false, null);
        try (JMSContext jms =
                new JmsConnectionFactory("amqp://127.0.0.1:" + router.port()).createContext("guest", "guest")) {
            jms.createProducer().send(jms.createQueue("/queues/jms"), "hello");

            assertThat(jms.createConsumer(jms.createQueue("/queues/jms")).receiveBody(String.class, 60_000))
                    .isEqualTo("hello");
        }
    }

    @Test
    void anExclusiveQueueLivesOnANodeAndEndsWithItsConnection() throws Exception {
        Channel owner = channel(router);
        String queue = owner.queueDeclare().getQueue();
        owner.queueBind(queue, "amq.fanout", "");
        owner.basicPublish("", queue, null, new byte[1]);
        owner.waitForConfirmsOrDie();
        assertThat(owner.basicGet(queue, true)).isNotNull();
        for (JumpMq other : List.of(router, node)) {
            assertThatThrownBy(() -> channel(other).basicGet(queue, true))
                    .rootCause()
                    .hasMessageContaining("RESOURCE_LOCKED");
        }

        owner.getConnection().close();

        await().until(() -> api(node, "GET", "queues/%2F/" + queue, "").statusCode() == 404);
    }

    @Test
    void aDirectReplyFindsItsWayBackToARouter() throws Exception {
        for (JumpMq at : List.of(node, otherRouter)) {
            Channel server = channel(at);
            String requests = server.queueDeclare("", false, false, true, null).getQueue();
            server.basicConsume(
                    requests,
                    true,
                    (tag, request) ->
                            server.basicPublish("", request.getProperties().getReplyTo(), null, new byte[1]),
                    tag -> {});
            Channel client = channel(router);
            client.queueDeclare("sync", false, false, false, null);
            CompletableFuture<Void> reply = new CompletableFuture<>();
            client.basicConsume("amq.rabbitmq.reply-to", true, (tag, delivery) -> reply.complete(null), tag -> {});

            client.basicPublish(
                    "",
                    requests,
                    MessageProperties.BASIC
                            .builder()
                            .replyTo("amq.rabbitmq.reply-to")
                            .build(),
                    new byte[1]);

            await().until(reply::isDone);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void aStaleRouterPutsEachKeyOnItsNewQueueAndInOrder(String type) throws Exception {
        declareRing(type, type);
        Channel channel = channel(router);
        Channel direct = channel(node);
        freezeCatalog();
        assertThat(run("ring", "set", type, type + "1=9", "--yes").code()).isZero();

        for (int i = 0; i < 400; i++) {
            if (i == 200) {
                Forwarder fence = router.running()
                        .node()
                        .broker()
                        .routers()
                        .forwarder(router.running().node().broker().loops().get(0));
                long round = fence.round();
                await().until(() -> fence.round() > round + 1); // The messages have been refused and sent again.
                thaw.complete(null);
            }
            channel.basicPublish(
                    type,
                    "key" + i % 40,
                    MessageProperties.PERSISTENT_BASIC,
                    Integer.toString(i).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();

        Map<String, List<Integer>> byKey = new TreeMap<>();
        for (String queue : List.of(type + "0", type + "1")) {
            for (GetResponse message : drain(direct, queue)) {
                byKey.computeIfAbsent(message.getEnvelope().getRoutingKey() + " " + queue, key -> new ArrayList<>())
                        .add(Integer.parseInt(new String(message.getBody(), UTF_8)));
            }
        }
        List<String> locate = new ArrayList<>(List.of("ring", "locate", type));
        IntStream.range(0, 40).forEach(i -> locate.add("key" + i));
        assertThat(byKey.keySet())
                .containsExactlyInAnyOrderElementsOf(run(locate.toArray(String[]::new))
                        .out()
                        .lines()
                        .map(line -> line.replaceAll("\t.*\t", " "))
                        .toList());
        assertThat(byKey.values())
                .allSatisfy(numbers -> assertThat(numbers).hasSize(10).isSorted());
    }

    @Test
    void ringSetWaitsForRoutersAndNamesThoseThatLackTheEpoch() throws Exception {
        declareRing("awaited", "classic");
        assertThat(run("ring", "set", "awaited", "awaited0=2", "--yes", "--await-routers", "all")
                        .out())
                .contains("2 of 2 routers have epoch");

        freezeCatalog();
        CommandLineRun half = run("ring", "set", "awaited", "awaited0=3", "--yes", "--await-routers", "50%");
        CommandLineRun all =
                run("ring", "set", "awaited", "awaited0=3", "--await-routers", "all", "--await-timeout", "0");

        assertThat(half.code()).isZero();
        assertThat(half.out()).contains("1 of 2 routers", "missing on r1");
        assertThat(all.code()).isEqualTo(1);
        assertThat(all.err()).contains("timed out", "missing on r1");
        assertThat(run("ring", "set", "awaited", "awaited0=4", "--await-routers", "101%")
                        .code())
                .isEqualTo(2);
    }

    @Test
    void aRouterThatIsCutOffBlocksFailsItsCheckAndRecovers() throws Exception {
        Channel channel = channel(router);
        channel.queueDeclare("blocked", true, false, false, null);
        CompletableFuture<String> reason = new CompletableFuture<>();
        channel.getConnection().addBlockedListener(reason::complete, () -> {});
        freezeCatalog();

        await().until(() ->
                api(router, "GET", "health/checks/ready-to-serve-clients", "").statusCode() == 503);
        channel.basicPublish("", "blocked", null, new byte[1]);
        await().until(reason::isDone);
        assertThat(reason.get()).contains("cannot reach a cluster node");
        await().until(() -> !get(node, "routers").get(0).path("state").asText().equals("alive"));

        thaw.complete(null);
        channel.waitForConfirmsOrDie();
        assertThat(drain(channel, "blocked")).hasSize(1);
        assertThat(api(router, "GET", "health/checks/ready-to-serve-clients", "")
                        .statusCode())
                .isEqualTo(200);
        await().until(() -> get(node, "routers").findValuesAsText("state").equals(List.of("alive", "alive")));
    }

    @Test
    void usersAndPermissionsAreThoseOfTheCluster() throws Exception {
        api(node, "PUT", "users/app", "{\"password\":\"guest\",\"tags\":\"\"}");
        api(router, "PUT", "permissions/%2F/app", "{\"configure\":\"\",\"write\":\"\",\"read\":\".*\"}");
        Channel channel = channel(router, "app");
        Connection connection = channel.getConnection();
        assertThatThrownBy(() -> channel.queueDeclare("refused", true, false, false, null))
                .rootCause()
                .hasMessageContaining("ACCESS_REFUSED");

        api(node, "DELETE", "users/app", "");

        await().until(() -> !connection.isOpen());
    }

    @Test
    void operatorsSeeTheRoutersButNotOneThatHasStopped() throws Exception {
        try (JumpMq third = startRouter("r3")) {
            for (JumpMq at : List.of(nodes.get(1), third)) {
                await().untilAsserted(() -> assertThat(get(at, "routers"))
                        .extracting(one -> Stream.of("name", "state", "region", "lag")
                                .map(field -> one.path(field).asText())
                                .toList())
                        .containsExactly(
                                List.of("r1", "alive", "site", "0"),
                                List.of("r2", "alive", "site", "0"),
                                List.of("r3", "alive", "site", "0")));
            }
            assertThat(get(node, "nodes")).hasSize(3);
            assertThat(ask(node.prometheusPort(), "GET", "/metrics", "").body())
                    .contains("jumpmq_routers{state=\"alive\"} 3", "jumpmq_gossip_backlog");
        }

        await().until(() -> get(node, "routers").findValuesAsText("name").equals(List.of("r1", "r2")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"overview", "nodes", "queues", "connections", "exchanges", "rings", "cluster", "definitions"})
    void aRouterServesTheApi(String path) throws Exception {
        assertThat(api(router, "GET", path, "").statusCode()).isEqualTo(200);
    }

    @Test
    void aChangeTooLargeForADatagramReachesTheRouters() throws Exception {
        channel(node).exchangeDeclare("large", "fanout", true, false, Map.of("note", "x".repeat(5_000)));

        await().until(() ->
                otherRouter.running().node().broker().catalog().vhost("/").exchange("large") != null);
    }

    @Test
    void aRouterBehindWhatTheNodesKeepLoadsASnapshot() throws Exception {
        Channel direct = channel(node);
        direct.exchangeDeclare("replaced", "fanout", true);
        channel(router).exchangeDeclare("replaced", "fanout", true);
        freezeCatalog();
        direct.exchangeDelete("replaced");
        for (int i = 0; i < 24; i++) {
            direct.exchangeDeclare("filler" + i, "fanout", true, false, Map.of("note", "x".repeat(100_000)));
        }
        thaw.complete(null);

        await().until(() -> api(router, "GET", "exchanges/%2F/filler23", "").statusCode() == 200);
        assertThat(api(router, "GET", "exchanges/%2F/replaced", "").statusCode())
                .isEqualTo(404);
    }

    @Test
    @Order(Order.DEFAULT + 1) // Last, since the node stays down.
    void losingTheUplinkClosesOnlyTheOwnersOfExclusiveQueues() throws Exception {
        Channel owner = channel(router);
        String exclusive = owner.queueDeclare().getQueue();
        Channel publisher = channel(router);
        publisher.queueDeclare("survivor", true, false, false, Map.of("x-queue-type", "quorum"));
        await().until(() -> get(router, "queues/%2F/survivor").path("in_sync").size() == 3);
        String uplink = get(node, "queues/%2F/" + exclusive).path("node").asText();
        CompletableFuture<Void> stopped =
                CompletableFuture.runAsync(nodes.get(Integer.parseInt(uplink.substring(1)) - 1)::close);

        int published = 0;
        for (; !stopped.isDone() || published < 10; published++) {
            publisher.basicPublish("", "survivor", MessageProperties.PERSISTENT_BASIC, new byte[1]);
            publisher.waitForConfirmsOrDie();
        }

        await().until(() -> !owner.isOpen());
        assertThat(publisher
                        .queueDeclare("survivor", true, false, false, Map.of("x-queue-type", "quorum"))
                        .getMessageCount())
                .isEqualTo(published);
    }

    /** Prints a figure for the manual. */
    @Test
    @Tag("long")
    @SuppressWarnings("SystemOut")
    void aHundredRoutersGetARingChange() throws Exception {
        declareRing("hundred", "classic");
        List<JumpMq> routers = new ArrayList<>();
        try {
            for (int i = 0; i < 100; i++) {
                routers.add(EmbeddedRouter.builder("many" + i, EmbeddedCluster.address(node), folder.resolve("secret"))
                        .start());
            }
            await().until(() -> get(node, "routers").size() == 102);
            for (int weight = 2; weight < 12; weight++) {
                long start = System.nanoTime();
                api(
                        node,
                        "PUT",
                        "rings/%2F/hundred/weights",
                        "{\"weights\":[{\"destination\":\"hundred0\",\"destination_type\":\"queue\",\"weight\":"
                                + weight + "}]}");
                int buckets = weight + 1;
                await().pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(2))
                        .until(() -> routers.stream().allMatch(one -> bucketsAt(one) == buckets));
                System.out.println(
                        "100 routers have the ring after " + (System.nanoTime() - start) / 1_000_000 + " ms");
            }
        } finally {
            routers.forEach(JumpMq::close);
        }
    }

    private static int bucketsAt(JumpMq at) {
        return ((ConsistentHashRouter) at.running()
                        .node()
                        .broker()
                        .catalog()
                        .vhost("/")
                        .exchange("hundred")
                        .router())
                .state()
                .bucketCount();
    }
}
