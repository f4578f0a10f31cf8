package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
        String options = "server --host 127.0.0.1 --data-dir " + node + " --config " + node + ".conf --port "
                + ports.amqp() + " --management-port " + ports.management() + " --prometheus-port " + ports.metrics();
        if (nodes.size() > 1) {
            options += " --node-name " + node + " --cluster-secret-file secret --cluster-port " + ports.cluster();
        }
        if (number > 1) {
            options += " --join 127.0.0.1:" + nodes.get(0).cluster();
        }
        List<String> command = new ArrayList<>(List.of(launcher.toString()));
        command.addAll(Commands.words(options));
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
