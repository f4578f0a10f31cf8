package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.jumpmq.testing.ProcessLogs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real Celery and oslo.messaging, when the node with their connections and temporary queues is killed. */
@Tag("sweep")
class FrameworkFailoverIT {
    private static final String SHORT_TIMEOUT = "cluster.exclusive_queue_timeout=5000";

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<Process> applications = new ArrayList<>();

    @TempDir
    Path folder;

    @AfterEach
    void stop() throws InterruptedException {
        for (Process application : applications) {
            application.descendants().forEach(ProcessHandle::destroyForcibly);
            application.destroyForcibly().waitFor();
        }
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    @Test
    void bothFrameworksRecoverThroughAnotherNode() throws Exception {
        assumeTrue(Installed.has(
                "python3-celery and python3-oslo.messaging",
                Installed.python(),
                "-c",
                "import celery, oslo_messaging"));
        List.of("n1", "n2", "n3").forEach(name -> nodes.add(new NodeProcess(name, folder)));
        NodeProcess first = nodes.get(0).start("--set", SHORT_TIMEOUT).awaitReady();
        for (NodeProcess node : nodes.subList(1, 3)) {
            node.start("--set", SHORT_TIMEOUT, "--join", "127.0.0.1:" + first.clusterPort);
        }
        nodes.forEach(NodeProcess::awaitReady);
        first.awaitVotes(3);
        // Celery supports quorum queues only from 5.5 on, so declare its task queue as a classic queue on a node that
        // is not killed.
        assertThat(nodes.get(1).status("PUT", "queues/%2F/celery", "{\"durable\":true}"))
                .isEqualTo(201);
        launch("celery_failover.py");
        launch("oslo_failover.py");
        expectWorking();
        assertThat(first.get("queues"))
                .filteredOn(queue -> !queue.path("durable").asBoolean())
                .map(queue -> queue.path("node").asText())
                .containsOnly("n1");

        first.kill();
        for (Process application : applications) {
            application.outputWriter(UTF_8).append('\n').flush();
        }

        expectWorking();
    }

    private void launch(String script) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Installed.python(),
                Path.of("src/test/resources/clients", script).toAbsolutePath().toString()));
        nodes.forEach(node -> command.add(String.valueOf(node.amqpPort())));
        applications.add(new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectError(ProcessLogs.appendTo(folder.resolve(script + ".log")))
                .start());
    }

    private void expectWorking() throws IOException {
        for (Process application : applications) {
            assertThat(application.inputReader(UTF_8).readLine()).isEqualTo("working");
        }
    }
}
