package io.jumpmq.docs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.Installed;
import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** Runs examples of the guides as they are printed. */
@Tag("slow")
class GuideExamplesIT {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    @TempDir
    private Path folder;

    private static List<String> blocks(String page, String language) throws IOException {
        return Pattern.compile("(?s)```" + language + "\\n(.*?)```")
                .matcher(Files.readString(ROOT.resolve("docs").resolve(page)))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    private static JumpMq start() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    }

    private void run(String script, Path directory, Map<String, String> environment) throws Exception {
        Path out = folder.resolve("out");
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(out.toFile());
        shell.environment().putAll(environment);
        shell.environment().merge("PATH", ROOT.toString(), (path, root) -> root + ":" + path);
        Process process = shell.start();
        try {
            assertThat(process.waitFor(2 * Timeouts.SECONDS, SECONDS))
                    .as(script)
                    .isTrue();
            assertThat(process.exitValue())
                    .as("%s: %s", script, Files.readString(out))
                    .isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void theSetUpOfAServiceAcceptsMessagesAndRetriesARejectedOne() throws Exception {
        assumeTrue(Installed.has("python3-pika", Installed.python(), "-c", "import pika"));
        try (JumpMq broker = start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection()) {
                Channel channel = connection.createChannel();

                String script =
                        String.join("", blocks("start/how-it-works.md", "sh")).replace("python3", Installed.python());
                run(
                        script,
                        ROOT,
                        Map.of("AMQP_URI", broker.uri(), "JUMPMQ_URI", "http://127.0.0.1:" + broker.managementPort()));

                assertThat(channel.messageCount("jobs")).isEqualTo(2);
                channel.basicReject(
                        channel.basicGet("jobs", false).getEnvelope().getDeliveryTag(), false);
                await().until(() -> channel.messageCount("jobs") == 2);
                assertThat(channel.messageCount("jobs-dead")).isZero();
            }
        }
    }

    /** A preferred worker takes the queue for one deposit, and leaves again. */
    @Test
    void theWorkerWithACacheKeepsItsCacheUntilItsQueueHasBeenElsewhere() throws Exception {
        assumeTrue(Installed.has("python3-pika", Installed.python(), "-c", "import pika"));
        String before = """
                import os, pika
                connection = pika.BlockingConnection(pika.URLParameters(os.environ['AMQP_URI']))
                channel, other, QUEUES, database, loads, stores = connection.channel(), connection.channel(), ['q'], {}, [], []
                channel.queue_declare('q', durable=True, arguments={'x-queue-type': 'quorum', 'x-single-active-consumer': True})
                def load(key):
                    loads.append(key)
                    return database.get(key, 0)
                def store(key, balance):
                    stores.append(key)
                    database[key] = balance
                def deposit():
                    count = len(stores)
                    other.basic_publish('', 'q', b'1')
                    while len(stores) == count:
                        connection.process_data_events(1)
                """;
        String after = """
                deposit(), deposit()
                other.basic_consume('q', lambda *_: store('q', database['q'] + 1), auto_ack=True, arguments={'x-priority': 1})
                deposit()
                other.basic_cancel(other.consumer_tags[0])
                deposit(), deposit()
                assert (database['q'], len(loads)) == (5, 2), (database, loads)
                """;
        Files.writeString(
                folder.resolve("worker.py"),
                before + blocks("ring/caches.md", "python").get(0) + after);

        try (JumpMq broker = start()) {
            run(Installed.python() + " worker.py", folder, Map.of("AMQP_URI", broker.uri()));
        }
    }

    @Test
    void theChecksOfTheCiJobPassAndWriteItsReports() throws Exception {
        String job = blocks("ring/checking-in-ci.md", "yaml").get(0);
        List<String> checks = job.lines()
                .map(String::strip)
                .filter(line -> line.startsWith("run: jumpmq "))
                .map(line -> line.substring("run: ".length()))
                .toList();
        Files.writeString(
                folder.resolve("keys.csv"),
                IntStream.range(0, 5_000)
                        .mapToObj(key -> "customer-" + key + "," + (1 + key % 7) + "\n")
                        .collect(Collectors.joining("", "key,count\n", "")));

        run("jumpmq ring set --file ring.json r1=100 r2=300\n" + String.join("\n", checks), folder, Map.of());

        List<String> reports = job.substring(job.lastIndexOf("path: |"))
                .lines()
                .skip(1)
                .map(String::strip)
                .toList();
        assertThat(reports)
                .isNotEmpty()
                .allSatisfy(report -> assertThat(folder.resolve(report)).isNotEmptyFile());
    }

    @Test
    void theEmbeddedTestCompilesAndPasses() throws Exception {
        Path source = Files.writeString(
                folder.resolve("OrdersTest.java"),
                blocks("integrate/embedding.md", "java").get(0));
        int errors = ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(
                        System.out,
                        System.err,
                        "-proc:none",
                        "-cp",
                        System.getProperty("java.class.path"),
                        source.toString());
        assertThat(errors).isZero();

        try (JumpMq broker = start();
                URLClassLoader loader = new URLClassLoader(
                        new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            Class<?> test = loader.loadClass("OrdersTest");
            ReflectionSupport.invokeMethod(
                    test.getDeclaredMethod("deliversAnOrder", JumpMq.class),
                    ReflectionSupport.newInstance(test),
                    broker);
        }
    }
}
