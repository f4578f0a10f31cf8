package io.jumpmq.bench.suite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs short system commands. */
public final class Commands {
    /** The index of {@code cutime} among the fields that follow the name in /proc/PID/stat. The system time comes next. */
    private static final int CHILDREN_USER_TIME = 13;

    private Commands() {}

    /** Runs a command, and returns its output. */
    public static String run(List<String> command) throws IOException {
        return run(new ProcessBuilder(command), 0);
    }

    static String run(ProcessBuilder command, int exitCode) throws IOException {
        Process process = command.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.onExit().join().exitValue() != exitCode) {
            throw new IOException(String.join(" ", command.command()) + " failed: " + output);
        }
        return output;
    }

    /** The CPU time of all child processes that have ended. Linux counts it in hundredths of a second. */
    static double endedCpuMicros() throws IOException {
        List<String> afterName =
                words(Files.readString(Path.of("/proc/self/stat")).replaceFirst(".*\\)", ""));
        return (Long.parseLong(afterName.get(CHILDREN_USER_TIME))
                        + Long.parseLong(afterName.get(CHILDREN_USER_TIME + 1)))
                * 1e4;
    }

    public static void killChildren() {
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    }

    /** Splits options that contain no spaces. */
    static List<String> words(String options) {
        return List.of(options.strip().split(" +", -1));
    }
}
