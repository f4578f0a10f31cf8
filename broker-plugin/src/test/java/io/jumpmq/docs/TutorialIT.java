package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.jumpmq.app.Installed;
import io.jumpmq.app.JumpMq;
import io.jumpmq.docs.ReadmeIT.Example;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tutorial's commands and programs in a shell, and compares their output with the page. */
@Tag("slow")
class TutorialIT {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String PAGE = "docs/start/tutorial.md";
    private static final String BACKGROUND = " &";

    private final List<Process> processes = new ArrayList<>();
    private final BlockingQueue<String> workerOutput = new LinkedBlockingQueue<>();

    /** The queue retries a failed message, and the page shows its line once. */
    private final Set<String> failures = ConcurrentHashMap.newKeySet();

    @AfterEach
    void stopProcesses() {
        processes.forEach(process -> process.toHandle().destroyForcibly());
    }

    @Test
    void everyStepPrintsWhatThePageShows(@TempDir Path folder) throws Exception {
        assumeTrue(Installed.has("python3-pika", Installed.python(), "-c", "import pika"));
        List<Example> steps = ReadmeIT.examples(PAGE);
        assertThat(steps).hasSizeGreaterThan(10);
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            for (Example step : steps) {
                List<String> fromWorkers = step.shown().stream()
                        .filter(line -> line.startsWith("worker-"))
                        .toList();
                ProcessBuilder shell = shell(step.command().replace(BACKGROUND, ""), broker);
                if (step.command().endsWith(BACKGROUND)) {
                    startWorker(shell);
                } else {
                    List<String> own = new ArrayList<>(step.shown());
                    own.removeAll(fromWorkers);
                    ReadmeIT.compare(new Example(step.command(), own), run(shell, folder.resolve("out")));
                }
                awaitWorkers(step.command(), fromWorkers);
            }
            assertThat(workerOutput).isEmpty();
        }
    }

    /** A shell that runs the page's setup lines, and then the command. */
    private static ProcessBuilder shell(String command, JumpMq broker) throws IOException {
        List<String> script = new ArrayList<>(Files.readAllLines(ROOT.resolve(PAGE)));
        script.removeIf(line -> !line.matches(" {4}(export|cd) .*"));
        script.add("exec " + command.replace("python3", Installed.python()));
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", String.join("\n", script));
        shell.environment().put("AMQP_URI", broker.uri());
        shell.environment().put("JUMPMQ_URI", "http://127.0.0.1:" + broker.managementPort());
        return shell.directory(ROOT.toFile()).redirectErrorStream(true);
    }

    private void startWorker(ProcessBuilder shell) throws IOException {
        Process worker = shell.start();
        processes.add(worker);
        Runnable reader = () -> worker.inputReader(UTF_8)
                .lines()
                .filter(line -> !line.contains("Picked up "))
                .filter(line -> !line.endsWith(" failed") || failures.add(line))
                .forEach(workerOutput::add);
        new Thread(reader, "tutorial-worker").start();
    }

    private List<String> run(ProcessBuilder shell, Path out) throws Exception {
        Process process = shell.redirectOutput(out.toFile()).start();
        processes.add(process);
        assertThat(process.waitFor(Timeouts.SECONDS, SECONDS))
                .as("%s", shell.command())
                .isTrue();
        List<String> printed = Files.readAllLines(out);
        assertThat(process.exitValue()).as("%s: %s", shell.command(), printed).isZero();
        return printed.stream().map(String::strip).toList();
    }

    private void awaitWorkers(String command, List<String> expected) throws InterruptedException {
        List<String> missing = new ArrayList<>(expected);
        while (!missing.isEmpty()) {
            String line = workerOutput.poll(Timeouts.SECONDS, SECONDS);
            assertThat(line).as("a worker's output after %s", command).isIn(missing);
            missing.remove(line);
        }
    }
}
