package io.jumpmq.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the launcher, and the wrapper scripts that call it, outside a checkout. A script stands in for Java; {@code
 * .ci/test-packages} uses the real one.
 */
class InstalledLauncherTest {
    private static final String ARCHIVE = "-XX:SharedArchiveFile=";

    /** A fake {@code java} command. It prints its arguments, and writes a class archive when asked to. */
    private static final String JAVA = """
            #!/bin/sh
            printf '%s\\n' "$@"
            case $* in *-Xshare:dump*)
                for option; do
                    case $option in -XX:SharedArchiveFile=*) echo classes >"${option#*=}" ;; esac
                done
            esac
            """;

    @TempDir
    Path folder;

    private Path home;
    private Path launcher;
    private Path jar;
    private String javaOptions = "";

    @BeforeEach
    void install() throws IOException {
        folder = folder.toRealPath();
        home = folder.resolve("with space");
        launcher = Files.createDirectories(home.resolve("bin")).resolve("jumpmq");
        Files.copy(Path.of("../jumpmq"), launcher, COPY_ATTRIBUTES);
        jar = Files.writeString(Files.createDirectory(home.resolve("lib")).resolve("jumpmq.jar"), "one");
        Path java = Files.createDirectories(folder.resolve("java/bin")).resolve("java");
        assertThat(Files.writeString(java, JAVA).toFile().setExecutable(true)).isTrue();
    }

    private List<String> run(int exitCode, Path program) throws Exception {
        return run(exitCode, program, "a b");
    }

    private List<String> run(int exitCode, Path program, String argument) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(program.toString(), argument).redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("JAVA_HOME", folder.resolve("java").toString());
        builder.environment().put("HOME", folder.toString());
        builder.environment().put("JUMPMQ_JAVA_OPTS", javaOptions);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output.lines().toList();
    }

    private Path archive() throws Exception {
        return run(0, launcher, "--version").stream()
                .filter(option -> option.startsWith(ARCHIVE))
                .map(option -> Path.of(option.substring(ARCHIVE.length())))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "rabbitmqctl, ctl",
        "rabbitmq-diagnostics, ctl",
        "rabbitmq-upgrade, ctl",
        "rabbitmq-queues, queues",
        "rabbitmq-plugins, plugins",
        "rabbitmq-server, server"
    })
    void aWrapperScriptRunsItsCommandThroughASymbolicLink(String shim, String command) throws Exception {
        Path installed = Files.copy(Path.of("src/main/scripts", shim), launcher.resolveSibling(shim), COPY_ATTRIBUTES);
        Path link = Files.createSymbolicLink(folder.resolve("link"), folder.relativize(installed));
        assertThat(run(0, link)).endsWith("-jar", jar.toString(), command, "a b");
    }

    @Test
    void theJarMayBeBesideTheLauncher() throws Exception {
        Path beside = Files.move(jar, launcher.resolveSibling("jumpmq.jar"));
        assertThat(run(0, launcher)).endsWith(beside.toString(), "a b");
    }

    @Test
    void anUpgradeReplacesTheClassArchiveAlthoughTheJarKeepsItsDate() throws Exception {
        FileTime date = Files.getLastModifiedTime(jar);
        Path old = archive();
        assertThat(old).hasParent(folder.resolve(".cache/jumpmq"));
        Files.setLastModifiedTime(Files.writeString(jar, "two"), date);
        assertThat(archive()).exists();
        assertThat(old).doesNotExist();
    }

    @Test
    void theClassArchiveIsMadeOnceAlthoughTheJarIsDatedInTheFuture() throws Exception {
        Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(86_400)));
        Files.writeString(archive(), "marked");
        assertThat(archive()).hasContent("marked");
    }

    @Test
    void aCommandInAScriptUsesAClassArchiveButMakesNone() throws Exception {
        assertThat(run(0, launcher, "uniformity")).noneMatch(option -> option.startsWith(ARCHIVE));
        assertThat(run(0, launcher, "server")).anyMatch(option -> option.startsWith(ARCHIVE));
        assertThat(run(0, launcher, "uniformity")).anyMatch(option -> option.startsWith(ARCHIVE));
    }

    @ParameterizedTest
    @CsvSource({"-XX:AOTCache=a.aot", "-XX:AOTCacheOutput=a.aot", "-XX:AOTConfiguration=a.conf", "-XX:AOTMode=off"})
    void anAotCacheReplacesTheClassArchive(String given) throws Exception {
        assertThat(archive()).exists();
        javaOptions = given;
        assertThat(run(0, launcher, "server"))
                .contains(given)
                .noneMatch(option -> option.startsWith(ARCHIVE) || option.startsWith("-Xshare"));
    }

    @Test
    void aCacheThatAnyUserCanWriteIsIgnored() throws Exception {
        Files.setPosixFilePermissions(archive().getParent(), PosixFilePermissions.fromString("rwxrwxrwx"));
        assertThat(run(0, launcher)).noneMatch(option -> option.startsWith(ARCHIVE));
    }

    @Test
    void theErrorForAMissingJarGivesItsPath() throws Exception {
        Files.delete(jar);
        assertThat(run(2, launcher)).singleElement().asString().startsWith("jumpmq: " + jar + " is missing");
    }

    @Test
    void aColonInThePathIsExplained() throws Exception {
        Path moved = Files.move(home, folder.resolve("a:b"));
        assertThat(run(2, moved.resolve("bin/jumpmq")))
                .singleElement()
                .asString()
                .contains("contains a colon");
    }

    @Test
    void anOldJavaIsRefused() throws Exception {
        Files.writeString(folder.resolve("java/release"), "JAVA_VERSION=\"11.0.2\"\n");
        assertThat(run(2, launcher)).singleElement().asString().contains("older than Java 17");
    }
}
