package io.jumpmq.app;

import static io.jumpmq.app.NodeProcess.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the programs of docs/examples/ring unchanged, on three nodes. */
@Tag("slow")
class RingExampleIT {
    private static final Path EXAMPLES = Path.of("../docs/examples");
    private static final String RING = "rings/%2F/payments";
    private static final int KEYS = 40;

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<Process> programs = new ArrayList<>();
    private int rounds;

    @AfterEach
    void stop() throws InterruptedException {
        for (Process program : programs) {
            program.destroyForcibly().waitFor();
        }
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    @Test
    void noMessageIsLostOrOvertakenThroughAWeightChangeAKilledNodeAndARemovedQueue(@TempDir Path folder)
            throws Exception {
        NodeProcess.startThree(folder, nodes);
        NodeProcess first = nodes.get(0); // All programs connect to it first.
        NodeProcess survivor = nodes.get(1);
        ProcessingLog handled = new ProcessingLog(folder.resolve("handled"));
        ProcessingLog confirmed = new ProcessingLog(folder.resolve("confirmed"));
        Process losing = start(handled, "RingConsumer.java", "payments-1");
        List<Process> removed = List.of(
                start(handled, "RingConsumer.java", "payments-2"), start(handled, "RingConsumer.java", "payments-2"));
        await("all consume", () -> first.get("consumers").size() == 3);
        Process publisher = start(confirmed, "RingPublisher.java");

        // The keys move while their older messages wait in a queue that has no consumer.
        losing.destroyForcibly().waitFor();
        publish(publisher, 3);
        awaitAll(confirmed);
        String change = "{\"weights\": {\"payments-2\": 300}, \"pin\": true}";
        await("the weight is set", () -> survivor.status("PUT", RING + "/weights", change) == 200);
        nodes.forEach(node -> await(node.name + " has the weight", () -> buckets(node) == 400));
        publish(publisher, 3);
        awaitAll(confirmed);

        // The node dies during the ring's wait, while the publisher is busy.
        publish(publisher, 10);
        await("the publisher is busy", () -> confirmed.check().processed > 6 * KEYS);
        first.kill();
        publish(publisher, 3);
        start(handled, "RingConsumer.java", "payments-1");

        awaitAll(confirmed);
        awaitAll(handled);
        assertThat(buckets(survivor)).as("after the consumers have bound again").isEqualTo(400);
        assertThat(survivor.get("connections").findValuesAsText("user_provided_name"))
                .contains("payments publisher", "payments-1 consumer", "payments-2 consumer");

        // The manual's command removes a queue while the publisher is busy. Its active and its waiting consumer end.
        publish(publisher, 3);
        CommandLineRun drain = CommandLineRun.of(
                "ring", "drain", "payments", "payments-2", "--delete", "--yes", "--uri", survivor.uri());
        assertThat(drain.code()).as(drain.out() + drain.err()).isZero();
        await("the removed queue's consumers have ended", () -> removed.stream().noneMatch(Process::isAlive));
        assertThat(removed).allMatch(consumer -> consumer.exitValue() == 0);
        publish(publisher, 3);
        awaitAll(confirmed);
        awaitAll(handled);
        assertThat(buckets(survivor)).as("after the removal").isEqualTo(100);
    }

    private static int buckets(NodeProcess node) {
        return node.get(RING).path("bucket_count").asInt();
    }

    /** Gives the publisher the next messages of each key. */
    private void publish(Process publisher, int count) throws IOException {
        for (int i = 0; i < count; i++, rounds++) {
            for (int key = 0; key < KEYS; key++) {
                publisher.outputWriter(UTF_8).write(key + " " + rounds + "\n");
            }
        }
        publisher.outputWriter(UTF_8).flush();
    }

    /** Fails if a message is missing from the log, or first appears there behind a later one of its key. */
    private void awaitAll(ProcessingLog log) {
        await("all are " + log.file.getFileName(), () -> log.check().processed == rounds * KEYS);
    }

    private Process start(ProcessingLog output, String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                "target/jumpmq.jar:" + EXAMPLES.resolve("tutorial"),
                EXAMPLES.resolve("ring").resolve(program).toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectOutput(Redirect.appendTo(output.file.toFile()))
                .redirectError(Redirect.INHERIT);
        builder.environment()
                .put(
                        "AMQP_URI",
                        nodes.stream()
                                .map(node -> "amqp://127.0.0.1:" + node.amqpPort())
                                .collect(joining(",")));
        Process process = builder.start();
        programs.add(process);
        return process;
    }
}
