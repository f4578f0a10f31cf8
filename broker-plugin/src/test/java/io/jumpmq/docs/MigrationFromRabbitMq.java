package io.jumpmq.docs;

import static io.jumpmq.docs.MigratingClients.USER;
import static io.jumpmq.docs.MigratingClients.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.conformance.TestedBroker;
import io.jumpmq.management.Api;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs every command of docs/integrate/from-rabbitmq.md while clients run. It needs the RabbitMQ of {@code .ci/with-rabbitmq} and
 * fails without it. Its name matches none of Maven's patterns, so it runs only where {@code -Dtest} names it.
 */
class MigrationFromRabbitMq {
    private static final Pattern CODE_BLOCK = Pattern.compile("(?m)(^    .*\n\n?)+");
    private static final String TOOLS = System.getProperty("rabbitmq.tools");

    /** JumpMQ's scripts with RabbitMQ's command names. They come first in PATH, as after a tarball's installation. */
    private static final Path SCRIPTS = Path.of("src/main/scripts").toAbsolutePath();

    private static final int BACKLOG_ROUNDS = 50;
    private static final int TIMEOUT_MINUTES = 5;

    /**
     * A shell function that stands in for the {@code jumpmq} launcher. The launcher would build the jar, which this
     * stage of CI does not otherwise need.
     */
    private static final String JUMPMQ = """
            jumpmq() { "$JAVA" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC io.jumpmq.app.Main "$@"; }
            """;

    @TempDir
    private Path folder;

    private final Queue<String> blocks = new ArrayDeque<>();

    /** Each block runs in a new shell, which repeats the earlier blocks' exports. */
    private final StringBuilder exports = new StringBuilder();

    private Api rabbit;
    private JumpMq jumpMq;

    @BeforeEach
    void start() throws Exception {
        assertThat(TOOLS)
                .as("-Drabbitmq.tools; run this test with .ci/with-rabbitmq")
                .isNotNull();
        CODE_BLOCK
                .matcher(Files.readString(Path.of("../docs/integrate/from-rabbitmq.md")))
                .results()
                .map(MatchResult::group)
                .forEach(blocks::add);
        rabbit = Api.asGuest();
        rabbit.put("vhosts/" + VHOST, "{}").expect(201);
        rabbit.put("users/" + USER, "{\"password\": \"" + USER + "\", \"tags\": \"\"}")
                .expect(201);
        rabbit.put("permissions/" + VHOST + "/" + USER, "{\"configure\": \".*\", \"write\": \".*\", \"read\": \".*\"}")
                .expect(201);
        MigratingClients.buildRing(TestedBroker.uri());
        jumpMq = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .dataDirectory(folder.resolve("data"))
                .start();
    }

    @AfterEach
    void stop() {
        if (rabbit != null) {
            rabbit.delete("vhosts/" + VHOST);
            rabbit.delete("users/" + USER);
        }
        if (jumpMq != null) {
            jumpMq.close();
        }
    }

    @Test
    void everyKeyKeepsItsMessagesItsQueueAndItsOrder() throws Exception {
        try (MigratingClients clients = new MigratingClients()) {
            clients.startConsumers(TestedBroker.uri(), "RabbitMQ");
            clients.startPublisher(TestedBroker.uri());
            clients.publish(1);
            clients.awaitProcessed();

            run(next("export_definitions"));
            dropOtherTestsDefinitions(folder.resolve("rabbit.json"));
            assertThat(run(next("hash-algorithm"))).contains("default_delivery_limit = 20");
            String digest = ring().path("digest").asText();
            assertThat(run(next("ring import"))).contains("no key moves").doesNotContain("WARNING");
            assertThat(ring().path("digest").asText())
                    .as("the definitions alone give another ring")
                    .isNotEqualTo(digest);
            run(next("rabbitmq_shovel"));

            clients.stopConsumers();
            clients.publish(BACKLOG_ROUNDS);
            run(next("shovels.json"));
            clients.startConsumers(jumpMq.uri(), "JumpMQ");
            clients.awaitProcessed();
            assertThat(run(next("shovel_status"))).contains("running");

            clients.publish(BACKLOG_ROUNDS);
            clients.stopPublisher();
            run(next("list_queues"));
            String raiseWeights = next("ring set"); // It moves keys, so it runs after the ledger is checked.
            clients.startPublisher(jumpMq.uri());
            clients.publish(1);

            run(next("parameters/shovel"));
            clients.stopPublisher();
            clients.awaitProcessed();

            // The rest of the way back.
            clients.stopConsumers();
            clients.startConsumers(TestedBroker.uri(), "RabbitMQ");
            clients.startPublisher(TestedBroker.uri());
            clients.publish(1);
            clients.stopPublisher();
            clients.awaitProcessed();
            clients.assertLedger("RabbitMQ", "JumpMQ by shovel", "JumpMQ");

            run(raiseWeights);
            assertThat(ring().path("pins").findValuesAsText("weight")).containsExactlyInAnyOrder("700", "200", "500");
        }
        assertThat(blocks).as("commands that were not run").isEmpty();
        assertThat(rabbit.get("parameters").expect(200).text()).doesNotContain("moved.");
        assertThat(Api.of(jumpMq).get("definitions").expect(200).text()).doesNotContain("moved.", "shovel");
    }

    private JsonNode ring() {
        return Api.of(jumpMq).get("rings/shop/orders").expect(200).json();
    }

    /** The guide's next block of commands, which must mention {@code word}. */
    private String next(String word) {
        assertThat(blocks.peek()).contains(word);
        return blocks.remove();
    }

    private String run(String block) throws Exception {
        String script = (exports + block)
                .replace("/usr/sbin", TOOLS)
                .replace("jumpmq.example:5672", "127.0.0.1:" + jumpMq.port())
                .replace("localhost:15672", TestedBroker.managementUri())
                .replace("jumpmq.example:15672", "127.0.0.1:" + jumpMq.managementPort());
        block.lines().filter(line -> line.startsWith("    export ")).forEach(line -> exports.append(line + "\n"));
        Path output = folder.resolve("output");
        ProcessBuilder shell = new ProcessBuilder("bash", "-e", "-o", "pipefail", "-c", JUMPMQ + script)
                .directory(folder.toFile())
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        shell.environment().put("PATH", SCRIPTS + File.pathSeparator + System.getenv("PATH"));
        shell.environment()
                .put(
                        "JAVA",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString());
        shell.environment()
                .put(
                        "CLASSPATH",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")));
        shell.environment().put("JUMPMQ_URI", "http://127.0.0.1:" + jumpMq.managementPort());
        Process process = shell.start();
        try {
            boolean succeeded = process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
            String printed = Files.readString(output);
            System.out.println(script + printed);
            assertThat(succeeded).as("%s%s", script, printed).isTrue();
            return printed;
        } finally {
            process.destroyForcibly();
        }
    }

    /** Removes the definitions of other virtual hosts from an export, because other tests share this RabbitMQ. */
    private static void dropOtherTestsDefinitions(Path export) throws IOException {
        JsonNode definitions = Api.json(Files.readString(export));
        for (JsonNode section : definitions) {
            if (section instanceof ArrayNode elements) {
                elements.removeIf(
                        element -> !element.path("vhost").asText(VHOST).equals(VHOST));
            }
        }
        Files.writeString(export, definitions.toString());
    }
}
