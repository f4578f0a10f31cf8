package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.testing.BrokerProcess;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A cluster node in its own process. It keeps its directory and ports across restarts. */
final class NodeProcess {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final long PATIENCE_SECONDS = 180;
    private static final long POLL_NANOS = 50_000_000;

    /** The most that one poll counts towards a timeout. A longer poll means that the test's own process was stalled. */
    private static final long MAX_STEP_NANOS = TimeUnit.SECONDS.toNanos(25);

    final String name;
    final int clusterPort = Ports.free();
    private final Path folder;
    private final String host;
    private final List<String> javaOptions;
    private final int amqpPort = Ports.free();
    private final int httpPort = Ports.free();
    private @Nullable Process process;
    private @Nullable Path launcher;
    private String metricsPort = "none";
    private List<String> wrapper = List.of();

    NodeProcess(String name, Path folder) {
        this(name, folder, "127.0.0.1");
    }

    /** A node at another address of this machine. */
    NodeProcess(String name, Path folder, String host, String... javaOptions) {
        this.name = name;
        this.folder = folder;
        this.host = host;
        this.javaOptions =
                Stream.concat(Stream.of("-Xmx256m"), Stream.of(javaOptions)).toList();
    }

    /**
     * Selects the version that the node runs from its next start on.
     *
     * @param release the launcher of an earlier release, or null for this build
     */
    NodeProcess use(@Nullable Path release) {
        launcher = release;
        return this;
    }

    /** Gives the node a port for metrics and probes from its next start on. */
    NodeProcess withMetrics() {
        metricsPort = Integer.toString(Ports.free());
        return this;
    }

    String metricsUri() {
        return "http://" + host + ":" + metricsPort;
    }

    /** Limits the open files of the process from its next start on. */
    NodeProcess limitFiles(int files) {
        wrapper = List.of("sh", "-c", "ulimit -n " + files + " && exec \"$@\"", "sh");
        return this;
    }

    private ProcessBuilder builder(String role) throws IOException {
        Path log = folder.resolve(name + ".log");
        if (launcher == null) {
            return ServerJar.process(log, javaOptions, role);
        }
        List<String> options = Stream.concat(Stream.of("-XX:TieredStopAtLevel=1"), javaOptions.stream())
                .toList();
        return BrokerProcess.launcher(log, options, launcher.toString(), role);
    }

    /** Starts the node, and does not wait for it. */
    NodeProcess start(String... more) throws IOException {
        return startWith(clusterOptions(more));
    }

    NodeProcess startAsRouter(NodeProcess member) throws IOException {
        return launch(builder("router"), clusterOptions("--join", "127.0.0.1:" + member.clusterPort));
    }

    private List<String> clusterOptions(String... more) {
        List<String> options = new ArrayList<>(List.of(
                "--cluster-port",
                Integer.toString(clusterPort),
                "--cluster-secret-file",
                folder.resolve("secret").toString()));
        options.addAll(List.of(more));
        return options;
    }

    /** Starts the node without a cluster. */
    NodeProcess startAlone() throws IOException {
        return startWith(List.of());
    }

    /** Starts the node with only these cluster options. */
    NodeProcess startWith(List<String> options) throws IOException {
        ProcessBuilder builder = builder("server");
        builder.command()
                .addAll(List.of("--data-dir", directory().toString(), "--set", "jumpmq.store.segment_size=4MiB"));
        return launch(builder, options);
    }

    private NodeProcess launch(ProcessBuilder builder, List<String> options) throws IOException {
        List<String> command = builder.command();
        command.addAll(List.of(
                "--host",
                host,
                "--node-name",
                name,
                "--port",
                Integer.toString(amqpPort),
                "--management-port",
                Integer.toString(httpPort),
                "--prometheus-port",
                metricsPort));
        command.addAll(options);
        command.addAll(0, wrapper);

        process = BrokerProcess.withOutputInLog(builder).start();
        return this;
    }

    NodeProcess join(NodeProcess member) throws IOException {
        return start("--join", "127.0.0.1:" + member.clusterPort);
    }

    /**
     * Starts a cluster of three nodes, and waits until each has a vote.
     *
     * @param nodes receives each node before it starts, so that the caller can stop it after a failure
     */
    static void startThree(Path folder, List<NodeProcess> nodes) throws IOException {
        startThree(folder, nodes, null);
    }

    /**
     * Starts a cluster of three nodes that run a release.
     *
     * @param release see {@link #use}
     */
    static void startThree(Path folder, List<NodeProcess> nodes, @Nullable Path release) throws IOException {
        for (int i = 1; i <= 3; i++) {
            nodes.add(new NodeProcess("n" + i, folder).use(release));
        }
        nodes.get(0).start().awaitReady();
        nodes.get(1).join(nodes.get(0));
        nodes.get(2).join(nodes.get(0));
        nodes.forEach(NodeProcess::awaitReady);
        nodes.get(0).awaitVotes(3);
    }

    void awaitVotes(int count) {
        await(count + " have a vote", () -> votes() == count);
    }

    /** How many nodes have a vote, according to this node. */
    int votes() {
        int votes = 0;
        for (JsonNode member : get("cluster").path("nodes")) {
            votes += member.path("role").asText().equals("learner") ? 0 : 1;
        }
        return votes;
    }

    /**
     * Waits until this node has the exchange's bindings. The reply to a change waits for the other nodes only briefly,
     * so a busy one may apply it later.
     */
    void awaitBindings(String exchange, int count) {
        await(
                name + " has the bindings of " + exchange,
                () -> get("exchanges/%2F/" + exchange + "/bindings/source").size() >= count);
    }

    /** Waits until the node accepts clients. */
    NodeProcess awaitReady() {
        await(name + " is ready", () -> {
            assertThat(isAlive()).as(() -> name + " has ended: " + log()).isTrue();
            return status("GET", "whoami", null) == 200;
        });
        return this;
    }

    static void await(String what, BooleanSupplier condition) {
        long waited = 0;
        long last = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertThat(waited).as("in time: " + what).isLessThan(TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS));
            LockSupport.parkNanos(POLL_NANOS);
            long now = System.nanoTime();
            waited += Math.min(now - last, MAX_STEP_NANOS);
            last = now;
        }
    }

    private boolean isAlive() {
        return process != null && process.isAlive();
    }

    String log() {
        try {
            return Files.readString(folder.resolve(name + ".log"));
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Kills the process with {@code kill -9}. Unlike a power failure, that loses no data that was written. */
    void kill() throws InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
    }

    /** Waits until the process has exited by itself, and returns its exit code. */
    int awaitEnd() {
        Process running = process;
        await(name + " has ended", () -> !isAlive());
        return running == null ? -1 : running.exitValue();
    }

    /** The node's data directory. */
    Path directory() {
        return folder.resolve(name);
    }

    String pid() {
        return Long.toString(Objects.requireNonNull(process).pid());
    }

    /** Sends a signal, such as STOP to suspend the process or CONT to resume it. */
    void signal(String signal) throws Exception {
        assertThat(new ProcessBuilder("kill", "-" + signal, pid()).start().waitFor())
                .isZero();
    }

    void stop() throws InterruptedException {
        if (process != null) {
            process.destroy();
            assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS))
                    .as("%s stops", name)
                    .isTrue();
            assertThat(process.exitValue()).as("%s: %s", name, log()).isZero();
        }
    }

    int amqpPort() {
        return amqpPort;
    }

    Connection connect() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost(host);
        factory.setPort(amqpPort);
        factory.setHandshakeTimeout(Timeouts.MILLIS); // By default, the client waits only 5 s for each reply.
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    // The base URI of the node's HTTP API.

    String uri() {
        return "http://" + host + ":" + httpPort;
    }

    /** Sends a request to the API; returns null if there is no response. */
    @Nullable HttpResponse<String> ask(String method, String path, @Nullable String body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(uri() + "/api/" + path))
                .timeout(Duration.ofSeconds(20))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
                .method(
                        method,
                        body == null ? HttpRequest.BodyPublishers.noBody() : HttpRequest.BodyPublishers.ofString(body))
                .build();
        try {
            return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            return null;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Sends a request, and returns its status, or 0 if there is no response. */
    int status(String method, String path, @Nullable String body) {
        HttpResponse<String> response = ask(method, path, body);
        return response == null ? 0 : response.statusCode();
    }

    /** Fetches a document; returns a missing node if the request fails. */
    JsonNode get(String path) {
        HttpResponse<String> response = ask("GET", path, null);
        try {
            return response == null || response.statusCode() != 200
                    ? MissingNode.getInstance()
                    : MAPPER.readTree(response.body());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
