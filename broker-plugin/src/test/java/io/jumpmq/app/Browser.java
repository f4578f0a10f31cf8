package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Plays scenarios for the web pages in a real Chromium. A scenario fails if the browser's console shows an error or warning, or a
 * request goes to another host. Screenshots are saved in {@code target/screenshots}.
 */
final class Browser {

    private static final long TIMEOUT_SECONDS = 600;
    private static final Path CHROMIUM = Path.of("/usr/bin/chromium");
    private static final Path MODULES = Path.of(System.getProperty("clients.node.modules", "target/node_modules"))
            .toAbsolutePath();
    private static final Path PROGRAMS = Path.of("src", "test", "resources", "clients");
    private static final Path SCREENSHOTS = Path.of("target", "screenshots").toAbsolutePath();

    private Browser() {}

    /** Skips the test without Node.js, playwright-core and Chromium, or fails it with {@code -Dclients.required=true}. */
    static void assumeInstalled(Path folder) throws InterruptedException {
        boolean there = Files.isExecutable(CHROMIUM)
                && Files.isDirectory(MODULES.resolve("playwright-core"))
                && node(folder, "--version") == 0;
        assumeTrue(
                Installed.has("Node.js, " + CHROMIUM + ", and playwright-core into " + MODULES, there),
                "not installed: Node.js, Chromium or playwright-core");
    }

    /**
     * Plays one scenario against a broker's pages.
     *
     * @param folder a temporary folder for the program's output
     */
    static void play(String program, String scenario, JumpMq broker, Path folder) throws Exception {
        String pages = "http://127.0.0.1:" + broker.managementPort() + "/";
        int exit = node(folder, PROGRAMS.resolve(program).toString(), scenario, pages, SCREENSHOTS.toString());
        String text = Files.readString(output(folder));
        assertThat(exit).as(text).isZero();
        assertThat(text).contains(scenario + " works");
    }

    /** Runs Node.js, and returns its exit code, or -1 if it cannot start or times out. */
    private static int node(Path folder, String... arguments) throws InterruptedException {
        List<String> command = new ArrayList<>(List.of("node"));
        command.addAll(List.of(arguments));
        try {
            ProcessBuilder builder = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(output(folder).toFile());
            builder.environment().put("NODE_PATH", MODULES.toString());
            Process process = builder.start();
            boolean ended = process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            process.destroyForcibly();
            return ended ? process.exitValue() : -1;
        } catch (IOException e) {
            return -1;
        }
    }

    private static Path output(Path folder) {
        return folder.resolve("output.txt");
    }
}
