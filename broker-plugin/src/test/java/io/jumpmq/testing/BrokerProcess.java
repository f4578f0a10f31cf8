package io.jumpmq.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Prepares every process in which a test runs a broker, so that all get the checks of a broker in the tests' own JVM. The
 * process runs with assertions, and its standard error goes to a file that {@link LogCheck} reads. The caller may add
 * arguments to {@link ProcessBuilder#command()}.
 */
public final class BrokerProcess {
    /** The Java options that the checks need. */
    private static final List<String> CHECKS = Stream.concat(
                    Stream.of(ProcessLogs.ASSERTIONS), BufferLeaks.JAVA_OPTIONS.stream())
            .toList();

    private BrokerProcess() {}

    /** Runs the tests' own Java with these arguments. */
    public static ProcessBuilder java(Path log, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(CHECKS);
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectError(ProcessLogs.appendTo(log));
    }

    /** Runs a command that calls the launcher {@code jumpmq}, of this build or of a release. */
    public static ProcessBuilder launcher(Path log, List<String> javaOptions, String... command) {
        List<String> options = new ArrayList<>(CHECKS);
        options.addAll(javaOptions);
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessLogs.appendTo(log));
        builder.environment().put("JUMPMQ_JAVA_OPTS", String.join(" ", options));
        return builder;
    }

    /** Sends the process's standard output to its log too. */
    public static ProcessBuilder withOutputInLog(ProcessBuilder builder) {
        return builder.redirectOutput(builder.redirectError()).redirectErrorStream(true);
    }
}
