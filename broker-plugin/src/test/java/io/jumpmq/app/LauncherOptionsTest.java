package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The user's JVM options override the launcher's defaults, whichever variable holds them. A script stands in for Java,
 * and prints its arguments.
 */
@Tag("slow")
class LauncherOptionsTest {
    private static final String SERIAL = "-XX:+UseSerialGC";

    @TempDir
    Path folder;

    @BeforeEach
    void install() throws Exception {
        Files.copy(Path.of("..", "jumpmq"), folder.resolve("jumpmq"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.createFile(folder.resolve("jumpmq.jar"));
        Path java = Files.createDirectory(folder.resolve("bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
    }

    private List<String> javaArguments(String command, String variable, String options) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(folder.resolve("jumpmq").toString())
                .directory(folder.toFile())
                .redirectErrorStream(true);
        builder.command().addAll(List.of(command.split(" ")));
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("JAVA_HOME", folder.toString());
        builder.environment().put(variable, options);
        Process process = builder.start();
        List<String> arguments = new String(process.getInputStream().readAllBytes(), UTF_8)
                .lines()
                .toList();
        assertThat(process.waitFor()).as("%s", arguments).isZero();
        assertThat(arguments).endsWith(command.split(" "));
        return arguments;
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @ValueSource(strings = {"C", "xx_XX.UTF-8"})
    void javaGetsAnInstalledUtf8Locale(String locale) throws Exception {
        Files.writeString(folder.resolve("bin/java"), "#!/bin/sh\nlocale charmap; printf '%s\\n' \"$@\"\n");
        assertThat(javaArguments("ring", "LANG", locale)).startsWith("UTF-8");
    }

    @Test
    void configCheckRunsWithTheSameHeapLimitAsTheServer() throws Exception {
        assertThat(javaArguments("config check", "JUMPMQ_JAVA_OPTS", "")).contains("-XX:MaxRAMPercentage=50");
    }

    @ParameterizedTest
    @ValueSource(strings = {"JUMPMQ_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
    void theUsersCollectorOrHeapSizeReplacesTheDefault(String variable) throws Exception {
        assertThat(javaArguments("--version", variable, "-Da=b -XX:+UseG1GC")).doesNotContain(SERIAL);
        assertThat(javaArguments("server", variable, "-XX:+UseZGC")).doesNotContain(SERIAL, "-XX:MaxNewSize=64m");
        assertThat(javaArguments("server", variable, "-XX:MaxRAMPercentage=75 -Xms1g -XX:+UsePerfData"))
                .contains(SERIAL, "-XX:MetaspaceSize=64m")
                .doesNotContain("-XX:MaxRAMPercentage=50", "-Xms24m", "-XX:-UsePerfData");
    }

    @ParameterizedTest
    @CsvSource({"-Xms1g, true", "-Xmx40g, false", "-XX:MaxHeapSize=40g, false"})
    void compressedOopsAreRequestedOnlyWithTheDefaultHeapLimit(String option, boolean isRequested) throws Exception {
        assertThat(javaArguments("server", "JUMPMQ_JAVA_OPTS", option).contains("-XX:+UseCompressedOops"))
                .isEqualTo(isRequested);
    }

    @Test
    void theLauncherInACheckoutWritesNewClassDataArchivesWhenJavaIsReplaced() throws Exception {
        Files.createDirectories(folder.resolve("broker-plugin/src"));
        Path target = Files.createDirectories(folder.resolve("broker-plugin/target"));
        Files.createFile(target.resolve("jumpmq.jar"));
        javaArguments("--version", "JUMPMQ_JAVA_OPTS", "");
        javaArguments("--version", "JUMPMQ_JAVA_OPTS", "");
        assertThat(target.toFile().list())
                .filteredOn(name -> name.startsWith("jumpmq-server-"))
                .hasSize(1);

        Files.writeString(folder.resolve("bin/java"), "# Another version.\n", StandardOpenOption.APPEND);
        javaArguments("--version", "JUMPMQ_JAVA_OPTS", "");

        assertThat(target.toFile().list())
                .filteredOn(name -> name.startsWith("jumpmq-server-"))
                .hasSize(2);
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @CsvSource({
        "17, 0, false",
        "17.0.2, 0, false",
        "17.0.15, 0, true",
        "17.0.15, 1, false",
        "20.0.2, 0, false",
        "21.0.1, 0, false",
        "21.0.11, 0, true",
        "22, 0, false",
        "25.0.3, 0, true"
    })
    void onlyAJavaThatCanTrimItsNativeHeapGetsTheOption(String version, int getconfStatus, boolean trims)
            throws Exception {
        Files.writeString(folder.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
        Path getconf = Files.writeString(folder.resolve("bin/getconf"), "#!/bin/sh\nexit " + getconfStatus + "\n");
        assertThat(getconf.toFile().setExecutable(true)).isTrue();

        List<String> arguments = javaArguments("server", "PATH", getconf.getParent() + ":" + System.getenv("PATH"));

        assertThat(arguments.contains("-XX:TrimNativeHeapInterval=2000")).isEqualTo(trims);
    }

    /**
     * Changes the fake {@code java} script so that it runs the real Java when the launcher asks for the JVM's default
     * flags.
     */
    private void measureWithRealJava() throws Exception {
        Files.writeString(folder.resolve("bin/java"), """
                #!/bin/sh
                case "$*" in *PrintFlagsFinal*) exec '%s/bin/java' "$@" ;; esac
                printf '%%s\\n' "$@"
                """.formatted(System.getProperty("java.home")));
    }

    @ParameterizedTest
    @CsvSource({
        "server, 16, -XX:MaxRAM=512m, Serial, 64",
        "server, 2, -XX:MaxRAM=2g, Serial, 64",
        "server, 2, -XX:MaxRAM=2g -XX:MaxRAMPercentage=75, G1, 36",
        "server, 16, -XX:MaxRAM=2g, G1, 256",
        "server, 1, -XX:MaxRAM=24g, G1, 36",
        "server, 16, -XX:MaxRAM=24g, G1, 300",
        "server, 16, -XX:MaxRAM=24g -Xmx512m, Serial, 64",
        "server, 2, -Xmx4g -javaagent:missing.jar, G1, 36",
        "router, 16, -XX:MaxRAM=24g, Serial, 64"
    })
    void theGarbageCollectorAndYoungGenerationSizeDependOnTheMachine(
            String command, int cores, String options, String collector, int youngMb) throws Exception {
        measureWithRealJava();

        assertThat(javaArguments(command, "JAVA_TOOL_OPTIONS", options + " -XX:ActiveProcessorCount=" + cores))
                .filteredOn(option -> option.matches("-XX:(.Use.*GC|MaxNewSize=.*)"))
                .containsExactly("-XX:+Use" + collector + "GC", "-XX:MaxNewSize=" + youngMb + "m");
    }

    @ParameterizedTest
    @CsvSource({
        SERIAL + ", G1",
        "-XX:-UseG1GC, G1",
        "-Xms1g, HeapSize",
        "-Xmn1g, NewSize",
        "-XX:NewRatio=3, NewSize",
        "-XX:MaxGCPauseMillis=100, Pause",
        "-XX:GCPauseIntervalMillis=200, Pause"
    })
    void theUsersOptionsWinOnALargeMachine(String option, String omitted) throws Exception {
        measureWithRealJava();

        assertThat(javaArguments("server", "JAVA_TOOL_OPTIONS", "-Xmx8g " + option))
                .noneMatch(argument -> argument.startsWith("-XX:") && argument.contains(omitted));
    }

    @Test
    void pausesDoNotDoubleTheHeapOfALargeMachine() throws Exception {
        measureWithRealJava();

        assertThat(javaArguments("server", "JAVA_TOOL_OPTIONS", "-Xmx8g"))
                .containsSubsequence("-XX:+UnlockExperimentalVMOptions", "-XX:G1ExpandByPercentOfAvailable=0");
    }

    @Test
    void anOptionMayBeQuoted() throws Exception {
        assertThat(javaArguments("server", "JAVA_TOOL_OPTIONS", "'-XX:+UseG1GC'"))
                .doesNotContain(SERIAL);
    }

    @Test
    void optionsWithSimilarNamesKeepTheDefaults() throws Exception {
        assertThat(javaArguments("server", "JDK_JAVA_OPTIONS", "-XX:+UseGCOverheadLimit -XX:MaxMetaspaceSize=1g"))
                .contains(SERIAL, "-XX:MetaspaceSize=64m");
    }
}
