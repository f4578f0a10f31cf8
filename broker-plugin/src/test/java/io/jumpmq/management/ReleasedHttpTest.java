package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import io.jumpmq.app.RunningNode;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.http.HttpThreads;
import io.jumpmq.management.node.Control;
import io.jumpmq.release.ChangeWorkload;
import io.jumpmq.release.KeyFeaturesWorkload;
import io.jumpmq.release.LastingTransferWorkload;
import io.jumpmq.release.NodeEndpoint;
import io.jumpmq.release.PauseWorkload;
import io.jumpmq.release.ReleaseWorkload;
import io.jumpmq.release.ReleasedList;
import io.jumpmq.release.TenantWorkload;
import io.jumpmq.release.TransferWorkload;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.security.Mechanisms;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the routes, statuses, JSON fields, metrics and command results of earlier releases still exist. See
 * {@link ReleasedList}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ReleasedHttpTest {
    /** The {@code @Order} value of tests that must run last, because they change what the others read. */
    private static final int LAST = Integer.MAX_VALUE;

    private static final List<Connection> CONNECTIONS = new ArrayList<>();

    private static JumpMq single;
    private static List<JumpMq> cluster = List.of();

    @BeforeAll
    static void fill(@TempDir Path folder) throws Exception {
        single = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .prometheus(0)
                .threads(1)
                .dataDirectory(folder.resolve("single"))
                .start();
        fill(List.of(single));
        TenantWorkload.fill(List.of(NodeEndpoint.of(single)));
        PauseWorkload.fill(List.of(NodeEndpoint.of(single)));
        ChangeWorkload.fill(List.of(NodeEndpoint.of(single)));
        cluster = EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString()));
        fill(cluster);
        // Some fields appear only after the statistics were sampled twice.
        for (JumpMq node : List.of(single, cluster.get(0))) {
            await().untilAsserted(() -> assertThat(NodeEndpoint.of(node).get("queues"))
                    .allMatch(queue ->
                            queue.has("idle_since") || queue.path("consumers").asInt() > 0));
        }
        // These queues come last, because a waiting transfer keeps them from becoming idle.
        TransferWorkload.fill(List.of(NodeEndpoint.of(single)));
        LastingTransferWorkload.fill(List.of(NodeEndpoint.of(single)));
        delayRetry(single);
        // A pause and the problems come from sampled statistics too.
        await().until(() ->
                NodeEndpoint.of(single).get("queues/pauses/timed-queue-classic").hasNonNull("resumes_in_milliseconds"));
        awaitProblems(single, "stuck_keys", "paused", "tenant_paused");
        awaitProblems(cluster.get(0), "stuck_keys");
    }

    /** Makes a key of the queue {@code failing} wait for a retry. */
    private static void delayRetry(JumpMq node) throws Exception {
        NodeEndpoint api = NodeEndpoint.of(node);
        try (Connection connection = api.connect()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.queueDeclare(
                    "failing",
                    true,
                    false,
                    false,
                    Map.of("x-elastic", true, "x-delayed-retry-type", "all", "x-delayed-retry-min", 3_600_000));
            channel.basicPublish("", "failing", null, new byte[1]);
            channel.waitForConfirmsOrDie();
            channel.basicReject(channel.basicGet("failing", false).getEnvelope().getDeliveryTag(), true);
            await().until(() -> api.get("queues/shop/failing/keys/stuck/retry")
                            .path("total")
                            .asInt()
                    == 1);
        }
    }

    private static void awaitProblems(JumpMq node, String... kinds) {
        await().untilAsserted(
                        () -> assertThat(NodeEndpoint.of(node).get("problems").findValuesAsText("kind"))
                                .contains(kinds));
    }

    private static void fill(List<JumpMq> nodes) throws Exception {
        List<NodeEndpoint> endpoints = nodes.stream().map(NodeEndpoint::of).toList();
        Connection connection = ReleaseWorkload.fill(endpoints);
        KeyFeaturesWorkload.fill(endpoints);
        CONNECTIONS.add(connection);
        Channel channel = connection.createChannel();
        channel.basicQos(1);
        channel.basicConsume("single", false, (tag, delivery) -> {}, tag -> {});
    }

    @AfterAll
    static void stop() {
        CONNECTIONS.forEach(Connection::abort);
        cluster.forEach(JumpMq::close);
        single.close();
    }

    private static List<String> script(String name) throws IOException {
        return Files.readAllLines(Path.of("src/test/resources/releases", name)).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    @Test
    void releasedRoutesStillExist() throws Exception {
        ReleasedList routes = new ReleasedList("routes.txt");
        allRoutes().forEach(routes::add);
        routes.verify();

        List<String> requests = script("requests.txt").stream()
                .map(line -> line.replaceFirst("^(\\S+) ([^ ?]+).*", "$1 /api/$2"))
                .toList();
        assertThat(routes.listedSubjects())
                .as("Released routes whose responses are not guarded. Add a request for each to requests.txt")
                .filteredOn(route -> !route.startsWith("HEAD ")
                        && requests.stream()
                                .noneMatch(request -> request.matches(route.replaceAll("\\{\\w+}", "[^/]+"))))
                .isEmpty();
    }

    private static List<String> allRoutes() throws Exception {
        Control unused = (Control) Proxy.newProxyInstance(
                Control.class.getClassLoader(), new Class<?>[] {Control.class}, (proxy, method, arguments) -> {
                    throw new AssertionError(method);
                });
        Authenticator logins = new Authenticator(name -> null, Set.of(), Mechanisms.DEFAULT, new LoginGuard(() -> 0));
        try (HttpThreads threads = new HttpThreads(16);
                ManagementServer server =
                        new ManagementServer(threads, RunningNode.of(single), logins, unused, "", Cors.NONE)) {
            return server.routes().all();
        }
    }

    @Test
    @Order(LAST)
    void releasedStatusesAndFieldsAreStillReturned() throws Exception {
        responses(single, "requests.txt", new ReleasedList("fields.txt")).verify();
    }

    @Test
    @Order(LAST)
    void releasedStatusesAndFieldsAreStillReturnedByACluster() throws Exception {
        responses(cluster.get(0), "cluster-requests.txt", new ReleasedList("cluster-fields.txt"))
                .verify();
    }

    private static ReleasedList responses(JumpMq node, String script, ReleasedList responses) throws Exception {
        NodeEndpoint api = NodeEndpoint.of(node);
        JsonNode channel = api.get("consumers/shop").path(0).path("channel_details");
        String name = api.get("overview").path("node").asText();
        for (String request : script(script)) {
            String[] parts = (request + " ").split(" ", 3);
            String path = parts[1].replace("{node}", Api.encoded(name))
                    .replace(
                            "{connection}",
                            Api.encoded(channel.path("connection_name").asText()))
                    .replace("{channel}", Api.encoded(channel.path("name").asText()))
                    .replace("{port}", Integer.toString(node.port()));
            String body = parts[2].strip();
            if (body.contains("{sequence}")) { // It comes from the preview, which has the same path.
                body = body.replace(
                        "{sequence}",
                        api.get(path)
                                .required("keys")
                                .required(0)
                                .required("sequence")
                                .toString());
            }
            NodeEndpoint.Response response =
                    path.equals("problems") ? completeProblems(api) : api.send(parts[0], path, body);
            responses.add(request, "status " + response.status()).addFields(request, response.body());
        }
        return responses;
    }

    /** The list of problems omits the rows of a node that needs more than a second, so this may ask repeatedly. */
    private static NodeEndpoint.Response completeProblems(NodeEndpoint api) {
        return await().until(
                        () -> api.send("GET", "problems", ""),
                        response -> response.body().path("unanswered_nodes").isEmpty());
    }

    @Test
    void releasedMetricsKeepTheirTypesAndLabels() throws Exception {
        ReleasedList metrics = new ReleasedList("metrics.txt");
        String families = "?family=queue_metrics&family=connection_metrics&family=channel_metrics";
        for (String page : List.of("/metrics", "/metrics/per-object", "/metrics/detailed" + families)) {
            add(metrics, page, Scrape.of(single.prometheusPort(), page), name -> true);
        }
        for (JumpMq node : cluster) {
            Scrape scrape = Scrape.of(node.prometheusPort(), "/metrics");
            add(metrics, "/metrics of a cluster", scrape, name -> name.startsWith("jumpmq_"));
        }
        metrics.verify();
    }

    private static void add(ReleasedList metrics, String page, Scrape scrape, Predicate<String> names) {
        scrape.types().forEach((name, type) -> {
            if (names.test(name)) {
                metrics.add(page, name + ": " + type);
            }
        });
        for (Scrape.Sample sample : scrape.samples()) {
            if (names.test(sample.name())) {
                metrics.add(page, sample.name());
                sample.labels().keySet().forEach(label -> metrics.add(page, sample.name() + "{" + label + "}"));
            }
        }
    }

    @Test
    void commandsKeepTheirReleasedExitCodesAndOutput() throws Exception {
        ReleasedList results = new ReleasedList("command-results.txt");
        for (String line : script("command-lines.txt")) {
            CommandLineRun run =
                    CommandLineRun.of((line + " --uri " + Api.of(single).base()).split(" ", -1));
            results.add(line, "exit code " + run.code());
            if (line.endsWith(" json")) {
                results.addFields(line, Api.json(run.out()));
            } else if (line.contains("-q list_")) {
                results.add(
                        line,
                        "columns " + run.out().lines().findFirst().orElse("").replace('\t', ' '));
            }
        }
        results.verify();
    }

    @Test
    void aBindingIsStillFoundByAnOldPropertiesKeyWithAnUnescapedAsterisk() {
        Api api = Api.of(single);
        api.post("bindings/shop/e/topic/q/dead", "{\"routing_key\":\"*.#\"}").expect(201);
        String binding = "bindings/shop/e/topic/q/dead/" + Api.encoded("*.%23");

        assertThat(api.get(binding).expect(200).json().path("properties_key").asText())
                .isEqualTo("%2A.%23");
        api.delete(binding).expect(204);
        api.get(binding).expect(404);
    }
}
