package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.jumpmq.app.Installed;
import io.jumpmq.app.JumpMq;
import io.jumpmq.app.Ports;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the workers of docs/examples against a service that refuses one job, and takes long for others. */
class WorkersPageTest {
    private static final Path EXAMPLES = Path.of("..", "docs", "examples");
    private static final String TIMEOUT_MILLIS = "6000";

    /** A worker extends its job after a third of this time, so a busy machine may delay it by 12 s. */
    private static final String LEASE_MILLIS = "18000";

    private static final String NODE_HANDLER = """
            module.exports = async (message, signal) => {
              const response = await fetch(process.env.SERVICE_URL, {method: 'POST', body: message.content, signal});
              if (response.status === 429) throw Object.assign(new Error('429'), {retryAfterMs: 1000 * response.headers.get('Retry-After')});
              if (!response.ok) throw new Error(`HTTP ${response.status}`);
            };
            """;

    @TempDir
    Path folder = Path.of("");

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> longJobMayEnd = new CompletableFuture<>();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        longJobMayEnd.complete(true);
        for (AutoCloseable one : opened) {
            one.close();
        }
        threads.shutdown();
        broker.close();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(strings = {"worker.py", "Worker.java", "SpringWorker.java", "work.js"})
    void aWorkerBacksOffExtendsALongJobAndFinishesItOnSigterm(String program) throws Exception {
        Process worker = start(program, LEASE_MILLIS, LEASE_MILLIS);
        await().untilAsserted(() -> assertThat(api.get("connections")
                        .json()
                        .at("/0/client_properties/connection_name")
                        .asText())
                .startsWith("worker " + worker.pid() + "@"));
        Channel channel = connect();

        channel.basicPublish("jobs", "a.1", null, "refused".getBytes(UTF_8));
        await().until(() -> calls.contains("refused"));
        await().until(() -> api.get("problems").json().toString().contains("backing_off"));
        api.put("queues/%2F/jobs/resume", "{}").expect(204);
        channel.basicPublish("jobs", "a.1", null, "long".getBytes(UTF_8));
        await().until(() -> calls.contains("long"));

        // A delivery without an extension shows when the timeout has passed.
        channel.queueDeclare("control", true, false, false, null);
        channel.basicPublish("", "control", null, new byte[0]);
        channel.basicConsume("control", false, (tag, delivery) -> {}, tag -> {});
        await().until(() -> !channel.isOpen());

        worker.destroy();
        await().until(() -> api.get("consumers").json().size() <= (program.startsWith("Spring") ? 1 : 0));
        longJobMayEnd.complete(true);
        assertThat(worker.waitFor(Timeouts.SECONDS, SECONDS))
                .as(Files.readString(folder.resolve("output")))
                .isTrue();
        await().until(() -> api.get("queues/%2F/jobs").json().get("messages").asInt() == 0);
        assertThat(calls).containsExactly("refused", "refused", "long");
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(strings = {"worker.py", "Worker.java", "SpringWorker.java", "work.js"})
    void aWorkerContinuesAfterTheBrokerHasCancelledItForAHang(String program) throws Exception {
        start(program, TIMEOUT_MILLIS, "600000"); // The job times out before its first extension.

        connect().basicPublish("jobs", "a.1", null, "hangs".getBytes(UTF_8));

        await().atMost(Duration.ofMinutes(1)).until(() -> calls.size() == 2);
        await().until(() -> api.get("queues/%2F/jobs").json().get("messages").asInt() == 0);
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(strings = {"publish.py", "Publish.java"})
    void aPublisherPassesOverADeadNodeAndResendsWhatWasRefusedExactlyOnce(String program) throws Exception {
        Channel channel = connect();
        channel.exchangeDeclare("jobs", "fanout", true);
        channel.queueDeclare("jobs", true, false, false, Map.of("x-queue-type", "elastic", "x-max-length", 2));
        channel.queueBind("jobs", "jobs", "");
        List<String> keys = List.of("a.1", "a.2", "a.3", "a.4", "a.5");
        Files.copy(EXAMPLES.resolve("tutorial").resolve(program), folder.resolve(program));
        Path output = folder.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(command(program)))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.command().addAll(List.of("jobs", "created"));
        builder.command().addAll(keys);
        builder.environment().put("AMQP_URI", "amqp://127.0.0.1:" + Ports.free() + "," + broker.uri());
        Process publisher = builder.start();
        opened.add(0, () -> publisher.destroyForcibly().onExit().join());
        await().until(() -> Files.readString(output).matches("(?s).*(NackError|has refused a message).*"));

        channel.basicConsume(
                "jobs", true, (tag, job) -> calls.add(job.getEnvelope().getRoutingKey()), tag -> {});
        assertThat(publisher.waitFor(Timeouts.SECONDS, SECONDS)).isTrue();
        assertThat(output).content().contains("5 confirmed");
        await().untilAsserted(() -> assertThat(calls).containsExactlyInAnyOrderElementsOf(keys));
    }

    private Channel connect() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        Connection connection = factory.newConnection();
        opened.add(connection::abort);
        return connection.createChannel();
    }

    private void answer(HttpExchange call) throws IOException {
        String job = new String(call.getRequestBody().readAllBytes(), UTF_8);
        boolean isRefused = job.equals("refused") && !calls.contains(job);
        boolean hangs = job.equals("hangs") && !calls.contains(job);
        calls.add(job);
        if (hangs || job.equals("long")) {
            longJobMayEnd.join();
        }
        call.getResponseHeaders().add("Retry-After", "300");
        call.sendResponseHeaders(isRefused ? 429 : 200, -1);
        call.close();
    }

    /** Starts a worker under a short consumer timeout, and waits until it consumes. */
    private Process start(String program, String timeoutMillis, String leaseMillis) throws Exception {
        api.put(
                        "policies/%2F/short",
                        "{\"pattern\": \".\", \"definition\": {\"consumer-timeout\": " + timeoutMillis + "}}")
                .expect(201);
        HttpServer service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", this::answer);
        service.setExecutor(threads);
        service.start();
        opened.add(() -> service.stop(0));
        for (String examples : List.of("workers", "amqplib")) {
            FileUtils.copyDirectory(EXAMPLES.resolve(examples).toFile(), folder.toFile());
        }
        Files.writeString(folder.resolve("handle.js"), NODE_HANDLER);
        ProcessBuilder builder = new ProcessBuilder(command(program))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.to(folder.resolve("output").toFile()));
        builder.environment()
                .putAll(Map.of(
                        "NODE_PATH",
                        Installed.nodeModules().toString(),
                        "AMQP_URI",
                        broker.uri(),
                        "SERVICE_URL",
                        "http://127.0.0.1:" + service.getAddress().getPort() + "/",
                        "HANDLER_TIMEOUT_MS",
                        "600000",
                        "LEASE_MS",
                        leaseMillis));
        Process process = builder.start();
        opened.add(0, () -> process.destroyForcibly().onExit().join());
        await().until(() -> !api.get("consumers").json().isEmpty());
        return process;
    }

    private static List<String> command(String program) throws InterruptedException {
        if (program.endsWith(".py")) {
            assumeTrue(Installed.has("pika", Installed.python(), "-c", "import pika"));
            return List.of(Installed.python(), program);
        } else if (program.endsWith(".js")) {
            assumeTrue(Installed.has(
                    "amqplib",
                    "node",
                    "-e",
                    "require('" + Installed.nodeModules().resolve("amqplib") + "')"));
            return List.of("node", program);
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return List.of(java, "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), program);
    }
}
