package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** As {@link ClusterLoad}, by pika, on a ring of its own: {@code cluster_ledger.py}, which gives up by itself when it waits too long. */
final class PikaLoad implements AutoCloseable {
    private final Process process;

    /** Begins, with queues of this {@code x-queue-type}. */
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

    /** Waits until a message that is published through each node after this call was confirmed, and each queue has delivered. */
    void awaitProgress() throws IOException {
        ask("progress");
    }

    /** Publishes no more, and looks into the ledger. All nodes have to be up. */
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
