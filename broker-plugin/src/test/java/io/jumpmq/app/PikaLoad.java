package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Like {@link ClusterTraffic}, but with pika clients and a separate ring. It runs {@code cluster_ledger.py}, which exits
 * by itself when it waits too long.
 */
final class PikaLoad implements AutoCloseable {
    private final Process process;

    /** Starts the clients, with queues of this {@code x-queue-type}. */
    PikaLoad(List<NodeProcess> nodes, String queueType) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Installed.python(),
                Path.of("src", "test", "resources", "clients", "cluster_ledger.py")
                        .toString(),
                queueType));
        nodes.forEach(node -> command.add(Integer.toString(node.amqpPort())));
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Waits until each node has confirmed a message published after this call, and each queue has delivered. */
    void awaitProgress() throws IOException {
        ask("progress");
    }

    /** Stops publishing, and fails if the clients have found a fault such as a lost message. All nodes must be up. */
    void check() throws IOException {
        System.out.println("pika " + ask("check"));
    }

    private String ask(String question) throws IOException {
        Writer out = process.outputWriter(UTF_8);
        out.write(question + "\n");
        out.flush();
        String answer = String.valueOf(process.inputReader(UTF_8).readLine());
        assertThat(answer).as("pika's " + question).startsWith("ok");
        return answer;
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
