package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** How tests start many servers: with classes as a first one had them in memory, which takes half the time. */
public final class ServerJar {
    private static final Path JAR = Path.of("target", "jumpmq.jar").toAbsolutePath();

    /** What Java is told of an archive; empty: no server has started yet. */
    private static String classes = "";

    private ServerJar() {}

    /** The command, up to the server's own options. */
    public static synchronized List<String> command(List<String> javaOptions) throws IOException {
        if (classes.isEmpty()) {
            archiveClasses();
        }
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xlog:cds=off",
                "-Xlog:cds+dynamic=off",
                classes));
        command.addAll(javaOptions);
        command.addAll(List.of("-jar", JAR.toString(), "server"));
        return command;
    }

    private static void archiveClasses() throws IOException {
        Path folder = Files.createTempDirectory(JAR.getParent(), "first-server");
        Path archive = folder.resolve("classes.jsa");
        archive.toFile().deleteOnExit();
        classes = "-XX:ArchiveClassesAtExit=" + archive;
        try {
            NodeProcess first = new NodeProcess("first", folder).start();
            classes = "-Xshare:auto";
            exercise(first, new NodeProcess("second", folder));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            classes = Files.exists(archive)
                    ? "-XX:SharedArchiveFile=" + archive
                    : "-Xshare:auto"; // Not every Java makes one.
        }
    }

    /** Has the first server load the classes of a busy cluster member, and stops it. */
    private static void exercise(NodeProcess first, NodeProcess second) throws IOException, InterruptedException {
        List<NodeProcess> nodes = List.of(first, second);
        List<String> queues = List.of("a", "b", "c", "d");
        try {
            first.awaitReady();
            second.join(first).awaitReady();
            for (int i = 0; i < queues.size(); i++) {
                declare(nodes.get(i / 2), queues.get(i));
            }
            ClusterLoad load = new ClusterLoad(nodes, "ring", queues, true);
            load.awaitProgress();
            first.get("queues");
            load.check();
        } finally {
            second.kill();
            first.stop();
        }
    }

    private static void declare(NodeProcess node, String queue) throws IOException {
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare("ring", "x-consistent-hash", true);
            channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", "quorum"));
            channel.queueBind(queue, "ring", "10");
        } catch (Exception e) {
            throw new IOException(e);
        }
    }
}
