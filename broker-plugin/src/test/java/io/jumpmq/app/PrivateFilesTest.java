package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Other users of the machine can read no data directory, backup or export, whatever permissions its place has. */
@Tag("slow")
class PrivateFilesTest {
    private static final List<String> PARTS = List.of("catalog", "messages");

    @TempDir
    private Path folder;

    private static String mode(Path path) throws IOException {
        return Integer.toOctalString((Integer) Files.getAttribute(path, "unix:mode") & 07777);
    }

    private static Path withMode(Path path, String mode) throws IOException {
        return Files.setAttribute(path, "unix:mode", Integer.parseInt(mode, 8));
    }

    private static JumpMq start(Path data) {
        return JumpMq.builder()
                .port(-1)
                .management(0)
                .threads(1)
                .dataDirectory(data)
                .start();
    }

    private static void succeed(JumpMq broker, String command, String verb, Path target) {
        CommandLineRun run = CommandLineRun.of(
                command, verb, target.toString(), "--uri", "http://127.0.0.1:" + broker.managementPort());
        assertThat(run.code()).as(run.err()).isZero();
    }

    @Test
    void dataAndBackupsArePrivateInExistingDirectories() throws IOException {
        Path data = withMode(Files.createDirectory(folder.resolve("data")), "755");
        Path backup = withMode(Files.createDirectory(folder.resolve("backup")), "755");
        try (JumpMq broker = start(data)) {
            succeed(broker, "store", "backup", backup);
        }
        for (String part : PARTS) {
            assertThat(mode(data.resolve(part))).endsWith("0");
            assertThat(mode(backup.resolve(part))).endsWith("0");
        }
    }

    @Test
    void aStartClosesReadableDataButKeepsTheAccessOfAVolumesGroup() throws IOException {
        start(folder).close();
        Files.createDirectories(folder.resolve("consensus"));
        List<String> parts = List.of("catalog", "messages", "consensus");
        for (String part : parts) {
            withMode(folder.resolve(part), "2775");
        }
        start(folder).close();
        for (String part : parts) {
            assertThat(mode(folder.resolve(part))).as(part).isEqualTo("2770");
        }
    }

    @Test
    void anExportIsPrivateAlsoIfItReplacesAReadableOne() throws IOException {
        Path fresh = folder.resolve("new.json");
        Path old = withMode(Files.writeString(folder.resolve("old.json"), "x".repeat(100_000)), "644");
        try (JumpMq broker = start(folder.resolve("data"))) {
            succeed(broker, "ctl", "export_definitions", fresh);
            succeed(broker, "ctl", "export_definitions", old);
        }
        assertThat(mode(fresh)).isEqualTo("600");
        assertThat(mode(old)).isEqualTo("640");
        assertThat(old).hasSameBinaryContentAs(fresh);
    }

    @Test
    void anExportIntoAPipeLeavesThePipeAsItIs() throws Exception {
        Path pipe = folder.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", "-m", "666", pipe.toString())
                        .start()
                        .waitFor())
                .isZero();
        try (JumpMq broker = start(folder.resolve("data"))) {
            CompletableFuture<?> export =
                    CompletableFuture.runAsync(() -> succeed(broker, "ctl", "export_definitions", pipe));
            assertThat(Files.readString(pipe)).contains("password_hash");
            export.join();
        }
        assertThat(mode(pipe)).isEqualTo("666");
    }
}
