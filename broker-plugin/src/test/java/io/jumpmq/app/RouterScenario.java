package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** The base of tests with three nodes and two routers in this process, real sockets and real clients. */
abstract class RouterScenario {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir
    static Path folder;

    static List<JumpMq> nodes;
    static JumpMq node;
    static JumpMq router;
    static JumpMq otherRouter;

    private final List<Connection> connections = new ArrayList<>();
    final CompletableFuture<Void> thaw = new CompletableFuture<>();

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

    static JumpMq startRouter(String name) throws IOException {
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

    Channel channel(JumpMq at) throws Exception {
        return channel(at, "guest");
    }

    Channel channel(JumpMq at, String user) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(at.uri());
        factory.setUsername(user);
        factory.setAutomaticRecoveryEnabled(false);
        connections.add(factory.newConnection(user + "-worker"));
        Channel channel = connections.get(connections.size() - 1).createChannel();
        channel.confirmSelect();
        return channel;
    }

    static HttpResponse<String> ask(int port, String method, String path, String body) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .header(
                                "Authorization",
                                "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    static HttpResponse<String> api(JumpMq at, String method, String path, String body) throws Exception {
        return ask(at.managementPort(), method, "/api/" + path, body);
    }

    static JsonNode get(JumpMq at, String path) throws Exception {
        return MAPPER.readTree(api(at, "GET", path, "").body());
    }

    static CommandLineRun run(String... arguments) {
        return CommandLineRun.of(
                Stream.concat(Stream.of(arguments), Stream.of("--uri", "http://127.0.0.1:" + node.managementPort()))
                        .toArray(String[]::new));
    }

    /**
     * Blocks the router's catalog loop, so that the router receives no catalog changes, by gossip or from a node. It
     * still serves its clients and forwards their messages.
     */
    void freezeCatalog() {
        CompletableFuture<Void> frozen = new CompletableFuture<>();
        Loop loop = router.running().node().broker().commands().loop();
        loop.submit(
                until -> {
                    frozen.complete(null);
                    while (!until.isDone()) {
                        loop.countProgress(); // The watchdog must not take the router out of service.
                        until.copy()
                                .completeOnTimeout(null, 100, TimeUnit.MILLISECONDS)
                                .join();
                    }
                },
                thaw);
        frozen.join();
    }

    /** A ring of the queues NAME0 and NAME1, on two nodes. */
    void declareRing(String name, String queueType) throws Exception {
        for (int i = 0; i < 2; i++) {
            Channel channel = channel(nodes.get(i));
            channel.exchangeDeclare(name, "x-consistent-hash", true);
            channel.queueDeclare(name + i, true, false, false, Map.of("x-queue-type", queueType));
            channel.queueBind(name + i, name, "1");
        }
        // The reply to this declaration brings the router's copy of the catalog up to date.
        channel(router).exchangeDeclare(name, "x-consistent-hash", true);
    }

    static List<GetResponse> drain(Channel channel, String queue) throws IOException {
        List<GetResponse> all = new ArrayList<>();
        for (GetResponse next = channel.basicGet(queue, true); next != null; next = channel.basicGet(queue, true)) {
            all.add(next);
        }
        return all;
    }
}
