package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A build of JumpMQ, with its default settings. */
public record JumpMq(String name, Path launcher) implements Product {
    static final String NAME = "JumpMQ";
    static final String BASELINE = "Baseline";

    private static final Pattern NODE_DOWN = Pattern.compile("Nodes down: \\[\\w");

    public static JumpMq current() {
        return new JumpMq(NAME, Settings.jumpMq());
    }

    @Override
    public ProcessBuilder node(Path directory, List<Ports> nodes, int number, String configuration) throws IOException {
        Ports ports = nodes.get(number - 1);
        String node = "n" + number;
        Files.writeString(directory.resolve(node + ".conf"), configuration);
        String options = "server --data-dir " + node + " --config " + node + ".conf" + listeners(ports);
        if (nodes.size() > 1) {
            options += membership(node, ports);
        }
        if (number > 1) {
            options += joining(nodes);
        }
        return launch(directory, Commands.words(options));
    }

    @Override
    public Optional<ProcessBuilder> router(Path directory, List<Ports> nodes, Ports own) {
        return Optional.of(launch(
                directory, Commands.words("router" + listeners(own) + membership("router", own) + joining(nodes))));
    }

    @Override
    public ProcessBuilder administration(Path directory, List<Ports> nodes, List<String> words) {
        List<String> all = new ArrayList<>(words);
        all.addAll(List.of("--uri", "http://127.0.0.1:" + nodes.get(0).management()));
        return launch(directory, all);
    }

    @Override
    public Optional<List<String>> enablingMetrics() {
        return Optional.empty();
    }

    private static String listeners(Ports ports) {
        return " --host 127.0.0.1 --port " + ports.amqp() + " --management-port " + ports.management()
                + " --prometheus-port " + ports.metrics();
    }

    private static String membership(String node, Ports ports) {
        return " --node-name " + node + " --cluster-secret-file secret --cluster-port " + ports.cluster();
    }

    private static String joining(List<Ports> nodes) {
        return " --join 127.0.0.1:" + nodes.get(0).cluster();
    }

    private ProcessBuilder launch(Path directory, List<String> words) {
        List<String> command = new ArrayList<>(List.of(launcher.toString()));
        command.addAll(words);
        return new ProcessBuilder(command).directory(directory.toFile());
    }

    @Override
    public long timesDeclaredDown(Path directory, int number) throws IOException {
        return NODE_DOWN
                .matcher(Files.readString(directory.resolve("n" + number + ".out")))
                .results()
                .count();
    }
}
