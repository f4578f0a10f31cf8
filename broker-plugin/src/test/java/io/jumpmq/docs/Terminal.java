package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** One shell for all commands of a page, so that variables and background jobs last as they do for a reader. */
final class Terminal implements AutoCloseable {
    private static final String BACKGROUND = " &";

    private final Process shell;
    private final Path folder;
    private final Path jobs;
    private final Duration timeout;

    /** {@code bash} must start Bash, which then reads the commands from its standard input. */
    Terminal(ProcessBuilder bash, Path folder, Duration timeout) throws IOException {
        this.folder = folder;
        this.jobs = Files.createTempFile(folder, "jobs", ".log");
        this.timeout = timeout;
        this.shell = bash.start();
    }

    /** Returns what the command prints, and fails unless it succeeds. The command cannot ask for confirmation. */
    List<String> run(String command) throws IOException {
        Path out = Files.createTempFile(folder, "command", ".log");
        Path status = Files.createTempFile(folder, "command", ".status");
        String redirected = command.endsWith(BACKGROUND)
                ? "%s >>'%s' 2>&1 &".formatted(command.substring(0, command.length() - BACKGROUND.length()), jobs)
                : "{ %s; } </dev/null >'%s' 2>&1".formatted(command, out);
        BufferedWriter input = shell.outputWriter(UTF_8);
        input.write("%s\necho $? >'%s'\n".formatted(redirected, status));
        input.flush();
        await(command).atMost(timeout).until(() -> Files.size(status) > 0);
        assertThat(Files.readString(status).strip())
                .as("the exit code of %s: %s", command, Files.readString(out))
                .isEqualTo("0");
        return lines(out);
    }

    /** All that the background jobs have printed so far. */
    List<String> outputOfJobs() throws IOException {
        return lines(jobs);
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.readAllLines(file).stream().map(String::strip).toList();
    }

    @Override
    public void close() {
        shell.descendants().forEach(ProcessHandle::destroyForcibly);
        shell.destroyForcibly();
    }
}
