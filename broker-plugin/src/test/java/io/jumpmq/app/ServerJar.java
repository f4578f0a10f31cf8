package io.jumpmq.app;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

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
            new NodeProcess("first", folder).start().awaitReady().stop();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            classes = Files.exists(archive)
                    ? "-XX:SharedArchiveFile=" + archive
                    : "-Xshare:auto"; // Not every Java makes one.
        }
    }
}
