package io.jumpmq.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.app.Ports;
import io.jumpmq.testing.BrokerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands that the README and the guides show behind a prompt, and compares their output with what is shown.
 */
@Tag("slow")
class ReadmeIT {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String PROMPT = "    $ ";
    private static final long PATIENCE_SECONDS = 300;

    /** The tour's cluster takes the 40 ports from this one on, which lie below those of {@link Ports}. */
    private static final int CLUSTER_PORTS = 19_800;

    /** The guides in the order in which they run. Some restart the server with other settings. */
    private static final List<String> PAGES = List.of(
            "exchange-core/README.md",
            "docs/ring/publishing.md",
            "docs/reference/uniformity.md",
            "docs/reference/queues.md",
            "docs/reference/ring-file.md",
            "docs/start/install.md",
            "docs/operate/backup.md",
            "docs/operate/security.md");

    /** Commands whose numbers depend on the machine. Only their words are compared. */
    private static final Pattern MEASURED = Pattern.compile("\\./jumpmq (server|perf|demo) .*");

    private static final Pattern WORKERS_EVENT = Pattern.compile("^worker-\\d: ");

    /** A command, and the lines that are shown below it. */
    record Example(String command, List<String> shown) {
        boolean isServer() {
            return command.startsWith("./jumpmq server");
        }
    }

    @TempDir
    Path folder = Path.of("");

    private final int amqp = Ports.free();
    private final int http = Ports.free();
    private final int https = Ports.free();
    private @Nullable Process server;

    static List<Example> examples(String page) throws IOException {
        List<Example> all = new ArrayList<>();
        boolean within = false;
        for (String line : Files.readAllLines(ROOT.resolve(page))) {
            if (line.startsWith(PROMPT)) {
                all.add(new Example(line.substring(PROMPT.length()).replaceFirst(" +# .*", ""), new ArrayList<>()));
                within = true;
            } else if (within && (line.startsWith("    ") || line.isEmpty())) {
                all.get(all.size() - 1).shown().add(line.strip());
            } else {
                within = false;
            }
        }
        return all;
    }

    @AfterEach
    void stop() throws Exception {
        Process running = server;
        if (running != null) {
            running.destroy();
            assertThat(running.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(running.exitValue()).as("after SIGTERM").isZero();
        }
    }

    @Test
    void theTourPrintsWhatTheReadmeShowsAndCleansUp() throws Exception {
        List<Example> tour = examples("README.md");
        assertThat(tour).hasSizeGreaterThan(6);

        startServer();
        ProcessBuilder bash = shell("bash", folder.resolve("bash.log"));
        try (Terminal terminal = new Terminal(bash, folder, Duration.ofSeconds(PATIENCE_SECONDS))) {
            for (Example step : tour) {
                follow(step, terminal);
            }
            assertThat(terminal.run("./jumpmq problems")).contains("No problems.");
        }
    }

    private void follow(Example step, Terminal terminal) throws Exception {
        List<String> events =
                step.shown().stream().filter(WORKERS_EVENT.asPredicate()).toList();
        List<String> own =
                step.shown().stream().filter(line -> !events.contains(line)).toList();
        Example example = new Example(step.command(), own);
        ConditionFactory soon =
                await().atMost(Duration.ofSeconds(PATIENCE_SECONDS)).pollInterval(Duration.ofSeconds(1));
        if (step.command().startsWith("./jumpmq ring show")) { // The workers get their shares within seconds.
            soon.untilAsserted(() ->
                    compare(new Example(step.command(), anyWorker(own)), anyWorker(terminal.run(step.command()))));
        } else {
            compare(example, terminal.run(here(step.command())));
        }
        if (!events.isEmpty()) {
            soon.until(() -> eventsOf(terminal).size() >= events.size());
            assertThat(anyWorker(eventsOf(terminal))).isEqualTo(anyWorker(events));
        }
    }

    private static List<String> eventsOf(Terminal terminal) throws IOException {
        return terminal.outputOfJobs().stream()
                .filter(WORKERS_EVENT.asPredicate())
                .toList();
    }

    /** Which worker gets which queues depends on their connections. */
    private static List<String> anyWorker(List<String> lines) {
        return lines.stream()
                .map(line -> line.replaceAll("worker-\\d|:\\d{4,5} +|q\\d, q\\d", "#"))
                .toList();
    }

    @Test
    void everyExamplePrintsWhatItsGuideShows() throws Exception {
        List<Example> examples = new ArrayList<>();
        for (String page : PAGES) {
            examples.addAll(examples(page));
        }
        assertThat(examples).hasSizeGreaterThan(15).anyMatch(Example::isServer);

        follow(examples);
    }

    /** Starts a server, as the README's first command does. */
    private void startServer() throws Exception {
        for (String name : List.of("jumpmq", "docs", "broker-plugin", "stats-tests")) {
            Files.createSymbolicLink(folder.resolve(name), ROOT.resolve(name));
        }
        server = start(new Example("./jumpmq server", List.of()));
    }

    private void follow(List<Example> examples) throws Exception {
        startServer();
        for (Example example : examples) {
            if (example.isServer()) {
                stop();
                server = start(example);
            } else {
                compare(example, run(example));
            }
        }
    }

    private ProcessBuilder shell(String command, Path log) {
        List<String> options = List.of("-XX:TieredStopAtLevel=1", "-Djumpmq.interactive=true");
        ProcessBuilder builder = BrokerProcess.withOutputInLog(
                        BrokerProcess.launcher(log, options, "sh", "-c", "exec " + here(command)))
                .directory(folder.toFile());
        builder.environment().put("RABBITMQ_NODE_PORT", Integer.toString(amqp));
        builder.environment().put("JUMPMQ_MANAGEMENT_TCP_PORT", Integer.toString(http));
        if (command.contains("management.ssl")) {
            builder.environment().put("JUMPMQ_MANAGEMENT_SSL_PORT", Integer.toString(https));
        }
        if (server != null) {
            builder.environment().put("SERVER_PID", Long.toString(server.pid()));
        }
        builder.environment().put("JUMPMQ_PROMETHEUS_TCP_PORT", "0");
        builder.environment().put("JUMPMQ_URI", "http://localhost:" + http);
        builder.environment().put("JUMPMQ_AMQP_URI", "amqp://localhost:" + amqp);
        builder.environment().put("AMQP_URI", "amqp://localhost:" + amqp);
        builder.environment().put("BASE", Integer.toString(CLUSTER_PORTS));
        return builder;
    }

    /**
     * Replaces the ports in a command with free ones. It also limits the chi-squared suite to one class, because {@code mvn
     * verify} runs them all.
     */
    private String here(String command) {
        return command.replace("chi-squared/run", "chi-squared/run -Dtest=SeedIndependenceTest")
                .replace("jumpmq demo", "jumpmq demo --uri amqp://localhost")
                .replaceAll("localhost:5672\\b", "localhost:" + amqp)
                .replaceAll("amqp://localhost(?!:)", "amqp://localhost:" + amqp)
                .replaceAll("localhost:15672\\b", "localhost:" + http)
                .replaceAll("localhost:15671\\b", "localhost:" + https);
    }

    private Process start(Example example) throws Exception {
        Path log = Files.createTempFile(folder, "server", ".log");
        Process process = shell(example.command(), log).start();
        await().atMost(Duration.ofSeconds(PATIENCE_SECONDS))
                .until(() -> !process.isAlive() || Files.readString(log).matches("(?s).*is ready.*\n"));
        assertThat(process.isAlive()).as("%s runs", example.command()).isTrue();
        assertThat(numberless(Files.readAllLines(log)))
                .containsAll(numberless(
                        example.shown().stream().filter(line -> !line.isEmpty()).toList()));
        return process;
    }

    private List<String> run(Example example) throws Exception {
        Path out = Files.createTempFile(folder, "command", ".log");
        Process process = shell(example.command(), out).start();
        process.getOutputStream().close(); // A command that asks for confirmation gets none.
        assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS))
                .as(example.command())
                .isTrue();
        String output = Files.readString(out);
        assertThat(process.exitValue()).as("%s: %s", example.command(), output).isZero();
        return output.lines().map(String::strip).toList();
    }

    /** Checks that the shown lines appear consecutively in the output. Three dots stand for omitted text, which may have no warning. */
    static void compare(Example example, List<String> printed) {
        assertThat(printed)
                .as("the warnings of %s", example.command())
                .filteredOn(line -> line.startsWith("WARNING:"))
                .isSubsetOf(example.shown());
        String text = String.join("\n", example.shown()).strip();
        if (text.isEmpty()) {
            return;
        }
        boolean measured = MEASURED.matcher(example.command() + " ").matches();
        String whole = String.join("\n", measured ? numberless(printed) : printed);
        for (String part : text.split("(?m)^\\.\\.\\.\n", -1)) {
            String wanted = String.join(
                    "\n",
                    measured ? numberless(part.lines().toList()) : part.lines().toList());
            assertThat(withoutLogIndex(whole)).as(example.command()).contains(withoutLogIndex(wanted.strip()));
        }
    }

    /** The length of a cluster's log depends on how its nodes have met. */
    private static String withoutLogIndex(String text) {
        return text.replaceAll("applied up to \\d+", "applied up to #");
    }

    private static List<String> numberless(List<String> lines) {
        return lines.stream()
                .map(line -> line.replaceAll("[0-9][0-9.,]*", "#")
                        .replaceAll("[█▉▊▋▌▍▎▏]+", "=")
                        .replaceAll(" +", " "))
                .toList();
    }
}
