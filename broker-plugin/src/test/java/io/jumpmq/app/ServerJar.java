package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.testing.BrokerProcess;
import io.jumpmq.testing.DirectoryTrees;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Starts test servers with a class-data archive of a busy server, which halves their start time. */
public final class ServerJar {
    private static final Path JAR = Path.of("target", "jumpmq.jar").toAbsolutePath();
    private static final Path ARCHIVE = JAR.resolveSibling("test-servers.jsa");

    /**
     * A file that records which jar and which Java the archive was made for. It is locked while one test process makes
     * the archive for all.
     */
    private static final Path STAMP = JAR.resolveSibling("test-servers.stamp");

    /** The Java option for the archive; empty until the first server starts. */
    private static String classes = "";

    private ServerJar() {}

    /** A process of the jar with a command such as {@code server}. The caller adds that command's own options. */
    public static ProcessBuilder process(Path log, List<String> javaOptions, String role) throws IOException {
        ProcessBuilder builder = BrokerProcess.java(
                log,
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:MetaspaceSize=64m",
                "-XX:-UsePerfData",
                "-Xlog:cds=off",
                "-Xlog:cds+dynamic=off",
                prepareArchive());
        builder.command().addAll(javaOptions);
        builder.command().addAll(List.of("-jar", JAR.toString(), role));
        return builder;
    }

    /** Creates the archive unless it is current, and returns the Java option for it. */
    static synchronized String prepareArchive() throws IOException {
        if (classes.isEmpty()) {
            try {
                updateArchive();
            } finally {
                // Not every JVM can create an archive.
                classes = Files.exists(ARCHIVE) ? "-XX:SharedArchiveFile=" + ARCHIVE : "-Xshare:auto";
            }
        }
        return classes;
    }

    private static void updateArchive() throws IOException {
        String wanted = Files.size(JAR) + " " + Files.getLastModifiedTime(JAR) + " " + Runtime.version();
        try (RandomAccessFile stamp = new RandomAccessFile(STAMP.toFile(), "rw")) {
            stamp.getChannel().lock(); // Closing the file releases the lock.
            if (!wanted.equals(stamp.readLine())) {
                stamp.setLength(0);
                Files.deleteIfExists(ARCHIVE);
                makeArchive();
                stamp.writeBytes(wanted);
            }
        }
    }

    private static void makeArchive() throws IOException {
        Path folder = Files.createTempDirectory(JAR.getParent(), "first-server");
        try {
            classes = "-XX:ArchiveClassesAtExit=" + ARCHIVE;
            NodeProcess first = new NodeProcess("first", folder).start();
            classes = "-Xshare:auto";
            exercise(first, new NodeProcess("second", folder));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        DirectoryTrees.delete(folder);
    }

    /** Makes the first server load the classes of a busy cluster member, and stops it. */
    private static void exercise(NodeProcess first, NodeProcess second) throws IOException, InterruptedException {
        List<NodeProcess> nodes = List.of(first, second);
        List<String> queues = List.of("a", "b", "c", "d");
        try {
            first.awaitReady();
            second.join(first).awaitReady();
            for (int i = 0; i < queues.size(); i++) {
                declare(nodes.get(i / 2), queues.get(i));
            }
            ClusterTraffic load = new ClusterTraffic(nodes, "ring", queues, true);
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
