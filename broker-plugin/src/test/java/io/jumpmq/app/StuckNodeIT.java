package io.jumpmq.app;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.plugins.PluginJars;
import io.jumpmq.app.watchdog.WatchdogLimits;
import io.jumpmq.testing.ExpectedLog;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A plugin's exchange type keeps an event loop from finishing its turn. */
@Tag("slow")
class StuckNodeIT {
    private static final String TYPE = "x-stuck";

    /** Spins for ever if the routing key says so, and otherwise sleeps while the file at the given path exists. */
    private static final String ROUTING = """
            boolean spins = new String(routingKey).equals("spin");
            while (spins || new java.io.File("%s").exists()) {
                if (!spins) {
                    java.util.concurrent.locks.LockSupport.parkNanos(100_000_000);
                }
            }
            """;

    /** Well above the longest turn of a healthy node on a busy machine. */
    private static final int STALLED_SECONDS = 3;

    /** Leaves the test several seconds in which to inspect a node that is out of service, but has not exited. */
    private static final int HUNG_SECONDS = 12;

    private static final String STALLS_SOON = "-D" + WatchdogLimits.STALLED_PROPERTY + "=" + STALLED_SECONDS;
    private static final String HANGS_SOON = "-D" + WatchdogLimits.HUNG_PROPERTY + "=" + HUNG_SECONDS;
    private static final String HANGS_LATE = "-D" + WatchdogLimits.HUNG_PROPERTY + "=600";
    private static final String STALL = "has made no progress for over " + STALLED_SECONDS + " s";
    private static final int EXIT_CODE = 5;
    private static final Pattern LONGEST_TURN =
            Pattern.compile("jumpmq_longest_turn_seconds\\{thread=\"event loop 0\"} (\\d+)");

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<Connection> triggers = new ArrayList<>();

    @TempDir
    Path folder;

    private Path plugins;

    /** The plugin sleeps until this file is deleted. */
    private Path sleeping;

    @BeforeEach
    void buildPlugin() throws IOException {
        plugins = Files.createDirectory(folder.resolve("plugins"));
        sleeping = Files.createFile(folder.resolve("sleeping"));
        new PluginJars(Files.createDirectory(folder.resolve("work")))
                .routing(plugins.resolve("stuck.jar"), TYPE, ROUTING.formatted(sleeping));
    }

    @AfterEach
    void killNodes() throws InterruptedException {
        triggers.forEach(connection -> connection.abort(0));
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    private NodeProcess add(String name, String... javaOptions) {
        nodes.add(new NodeProcess(name, folder, "127.0.0.1", javaOptions).withMetrics());
        return nodes.get(nodes.size() - 1);
    }

    private String[] options(String... more) {
        List<String> options =
                new ArrayList<>(List.of("--plugins-dir", plugins.toString(), "--set", "jumpmq.threads=1"));
        options.addAll(List.of(more));
        return options.toArray(String[]::new);
    }

    private NodeProcess startAlone(NodeProcess node) throws IOException {
        return node.startWith(List.of(options())).awaitReady();
    }

    /** Declares a queue whose leader is on this node, behind the exchange {@code work}. */
    private static void declare(NodeProcess node, String type) throws Exception {
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("work", "fanout", true);
            channel.queueDeclare(
                    "q", true, false, false, Map.of("x-queue-type", type, "x-queue-leader-locator", "client-local"));
            channel.queueBind("q", "work", "");
        }
    }

    private void trigger(Connection connection, String order) throws IOException {
        triggers.add(connection);
        Channel channel = connection.createChannel();
        channel.exchangeDeclare("stuck", TYPE);
        channel.basicPublish("stuck", order, null, new byte[0]);
    }

    private static HttpResponse<String> probe(NodeProcess node, String check) {
        return fetch(node, "/health/" + check);
    }

    private static HttpResponse<String> fetch(NodeProcess node, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.metricsUri() + path))
                .timeout(Timeouts.DURATION)
                .build();
        try {
            return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static void awaitReadiness(NodeProcess node, int status) {
        NodeProcess.await(
                "readiness answers " + status, () -> probe(node, "ready").statusCode() == status);
    }

    private static int longestTurnSeconds(NodeProcess node) {
        Matcher turn = LONGEST_TURN.matcher(fetch(node, "/metrics").body());
        assertThat(turn.find()).as("the metrics have the longest turn").isTrue();
        return Integer.parseInt(turn.group(1));
    }

    @Test
    @Tag("timed") // The node exits 9 s after it has left service, and an earlier slow turn would hide its stack.
    @ExpectedLog("Exiting with code 5")
    void aNodeThatSpinsLeavesServiceAndThenExitsWithoutLoss() throws Exception {
        NodeProcess node = startAlone(add("alone", STALLS_SOON, HANGS_SOON));
        declare(node, "classic");
        RecordingPublisher ledger = new RecordingPublisher(node, "work");
        ledger.awaitConfirms();

        trigger(node.connect(), "spin");

        awaitReadiness(node, 503);
        assertThat(probe(node, "ready").body()).contains(STALL);
        assertThat(probe(node, "live").statusCode()).isEqualTo(200);
        assertThat(node.get("problems").toString()).contains(STALL);
        assertThat(longestTurnSeconds(node)).isGreaterThanOrEqualTo(STALLED_SECONDS);
        assertThat(node.log())
                .containsOnlyOnce("has finished no turn for 1 s, while it serves connection")
                .contains("com.example.Routing");
        ledger.awaitDisconnect();
        assertThat(node.awaitEnd()).isEqualTo(EXIT_CODE);
        assertThat(node.log()).contains("has made no progress for over " + HUNG_SECONDS + " s");
        RecordingPublisher.check(List.of(ledger), startAlone(node), List.of("q"));
    }

    @Test
    @ExpectedLog("Exiting with code 5")
    void aSuspendedProcessIsNotStuckAndSigtermEndsAStuckOne() throws Exception {
        NodeProcess node = startAlone(add("alone", STALLS_SOON, HANGS_LATE));
        declare(node, "classic");
        RecordingPublisher ledger = new RecordingPublisher(node, "work");
        ledger.awaitConfirms();

        node.signal("STOP");
        long stopped = System.nanoTime();
        NodeProcess.await(
                "the pause is longer than the limit",
                () -> System.nanoTime() - stopped > SECONDS.toNanos(STALLED_SECONDS + 2));
        node.signal("CONT");
        ledger.awaitConfirms();
        assertThat(node.log()).doesNotContain(STALL);

        trigger(node.connect(), "sleep");
        NodeProcess.await("the turn is logged", () -> node.log().contains("com.example.Routing"));
        node.signal("TERM");

        assertThat(node.awaitEnd()).isEqualTo(EXIT_CODE);
        assertThat(node.log()).contains("the shutdown cannot finish");
        ledger.awaitDisconnect();
        RecordingPublisher.check(List.of(ledger), startAlone(node), List.of("q"));
    }

    /** A named pipe without a reader blocks its writer, as a frozen file system does. */
    private NodeProcess startWithHangingLogFile(NodeProcess node, String console) throws Exception {
        Path file = folder.resolve("file.log");
        node.startWith(List.of(options("--set", "log.file=" + file, "--set", "log.console=" + console)))
                .awaitReady();
        Path pipe = folder.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        Files.move(pipe, file, StandardCopyOption.ATOMIC_MOVE);
        return node;
    }

    @Test
    void aLogFileThatHangsStopsNeitherClientsNorTheConsoleNorAShutdown() throws Exception {
        NodeProcess node = startWithHangingLogFile(add("alone"), "true");

        declare(node, "classic");
        node.signal("TERM");

        assertThat(node.awaitEnd()).isZero();
        assertThat(node.log()).contains("The log file lacks its last lines");
    }

    @Test
    void anExitSaysWhyAlthoughTheOnlyLogHangs() throws Exception {
        NodeProcess node = startWithHangingLogFile(add("alone", STALLS_SOON, HANGS_SOON), "false");

        trigger(node.connect(), "sleep");

        assertThat(node.awaitEnd()).isEqualTo(EXIT_CODE);
        assertThat(node.log()).contains("jumpmq: exiting with code 5: this node's event loop 0 has made no progress");
    }

    @Test
    void theOtherNodesTakeOverFromOneThatSleepsAndItReturns() throws Exception {
        NodeProcess stuck = add("n1", STALLS_SOON, HANGS_LATE).start(options()).awaitReady();
        String[] joining = options("--join", "127.0.0.1:" + stuck.clusterPort);
        NodeProcess other = add("n2").start(joining);
        add("n3").start(joining).awaitReady();
        other.awaitReady().awaitVotes(3);
        declare(stuck, "quorum");
        other.awaitBindings("work", 1);
        assertThat(other.get("queues/%2F/q").path("leader").asText()).contains("n1");
        List<RecordingPublisher> ledgers =
                List.of(new RecordingPublisher(stuck, "work"), new RecordingPublisher(other, "work"));
        ledgers.forEach(RecordingPublisher::awaitConfirms);

        trigger(stuck.connect(), "sleep");

        awaitReadiness(stuck, 503);
        ledgers.get(0).awaitDisconnect();
        ledgers.get(1).awaitConfirms();
        NodeProcess.await(
                "the stall is listed", () -> other.get("problems").toString().contains(STALL));
        assertThat(probe(stuck, "ready").body()).as("the node is still stuck").contains(STALL);
        Files.delete(sleeping);
        awaitReadiness(stuck, 200);
        ledgers.get(1).stop();
        RecordingPublisher.check(ledgers, stuck, List.of("q"));
    }

    private JumpMq startEmbedded() throws IOException {
        System.setProperty(WatchdogLimits.STALLED_PROPERTY, Integer.toString(STALLED_SECONDS));
        try {
            return JumpMq.builder()
                    .host("127.0.0.1")
                    .port(0)
                    .pluginsDirectory(plugins)
                    .start();
        } finally {
            System.clearProperty(WatchdogLimits.STALLED_PROPERTY);
        }
    }

    @Test
    @ExpectedLog("The broker hangs")
    void anEmbeddedBrokerThatIsStuckReturnsFromClose() throws Exception {
        JumpMq broker = startEmbedded();
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setAutomaticRecoveryEnabled(false);
        try (CapturedLog log = new CapturedLog("jumpmq.server")) {
            trigger(factory.newConnection(), "sleep");
            NodeProcess.await("the turn is logged", () -> log.lines().toString().contains("has finished no turn"));

            broker.close();

            NodeProcess.await(
                    "the hang is logged", () -> log.lines().toString().contains("the shutdown cannot finish"));
        }
    }
}
