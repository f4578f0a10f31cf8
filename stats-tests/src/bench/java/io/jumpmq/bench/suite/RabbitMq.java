package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * RabbitMQ with its default settings, and the plugins for management and consistent hashing.
 *
 * @param home the directory that holds its sbin and plugins
 */
record RabbitMq(Path home) implements Product {
    static final String NAME = "RabbitMQ";

    private static final Pattern NODE_DOWN = Pattern.compile("node '?n\\d@localhost'? down");

    /**
     * A shell command that starts epmd as a child process. Erlang would otherwise start it as a daemon, which outlives
     * the benchmark.
     */
    private static final String WITH_PORT_MAPPER = "epmd & exec \"$0\"";

    @Override
    public String name() {
        return NAME;
    }

    String version() throws IOException {
        try (Stream<Path> plugins = Files.list(home.resolve("plugins"))) {
            return plugins.map(plugin -> plugin.getFileName().toString())
                    .filter(plugin -> plugin.matches("rabbit-[4-9]\\..*"))
                    .map(plugin -> plugin.substring("rabbit-".length()))
                    .findFirst()
                    .orElseThrow(() -> new IOException("no RabbitMQ 4 in " + home));
        }
    }

    @Override
    public ProcessBuilder node(Path directory, List<Ports> nodes, int number, String configuration) throws IOException {
        Ports ports = nodes.get(number - 1);
        String node = "n" + number;
        Files.writeString(
                directory.resolve(node + ".plugins"), "[rabbitmq_consistent_hash_exchange,rabbitmq_management].");
        Files.writeString(
                directory.resolve(node + ".conf"),
                configuration
                        + "distribution.listener.interface = 127.0.0.1\n"
                        + "management.http.max_body_size = 100000000\n" // For the import of 50,000 queues.
                        + "management.tcp.ip = 127.0.0.1\n"
                        + ("management.tcp.port = " + ports.management() + "\n")
                        + "prometheus.tcp.ip = 127.0.0.1\n"
                        + ("prometheus.tcp.port = " + ports.metrics() + "\n")
                        + (nodes.size() > 1 ? "cluster_formation.classic_config.nodes.1 = n1@localhost\n" : ""));

        String server = home.resolve("sbin/rabbitmq-server").toString();
        ProcessBuilder command =
                number == 1 ? new ProcessBuilder("sh", "-c", WITH_PORT_MAPPER, server) : new ProcessBuilder(server);
        return forNode(command, directory, nodes, number);
    }

    @Override
    public Optional<ProcessBuilder> router(Path directory, List<Ports> nodes, Ports own) {
        return Optional.empty();
    }

    @Override
    public ProcessBuilder administration(Path directory, List<Ports> nodes, List<String> words) {
        List<String> command = new ArrayList<>(words);
        command.set(0, home.resolve("sbin").resolve(words.get(0)).toString());
        return forNode(new ProcessBuilder(command), directory, nodes, 1);
    }

    @Override
    public Optional<List<String>> enablingMetrics() {
        return Optional.of(Commands.words("rabbitmq-plugins enable rabbitmq_prometheus"));
    }

    private static ProcessBuilder forNode(ProcessBuilder command, Path directory, List<Ports> nodes, int number) {
        Ports ports = nodes.get(number - 1);
        String node = "n" + number;
        Map<String, String> variables = command.environment();
        variables.put("HOME", directory.toString());
        variables.put("ERL_EPMD_ADDRESS", "127.0.0.1");
        variables.put("ERL_EPMD_PORT", Integer.toString(nodes.get(0).portMapper()));
        variables.put("RABBITMQ_NODENAME", node + "@localhost");
        variables.put("RABBITMQ_NODE_IP_ADDRESS", "127.0.0.1");
        variables.put("RABBITMQ_NODE_PORT", Integer.toString(ports.amqp()));
        variables.put("RABBITMQ_DIST_PORT", Integer.toString(ports.cluster()));
        variables.put("RABBITMQ_CONF_ENV_FILE", directory.resolve("none").toString());
        variables.put("RABBITMQ_CONFIG_FILE", directory.resolve(node + ".conf").toString());
        variables.put(
                "RABBITMQ_ENABLED_PLUGINS_FILE",
                directory.resolve(node + ".plugins").toString());
        variables.put("RABBITMQ_MNESIA_BASE", directory.resolve(node).toString());
        variables.put("RABBITMQ_LOG_BASE", directory.toString());
        return command.directory(directory.toFile());
    }

    @Override
    public long timesDeclaredDown(Path directory, int number) throws IOException {
        return NODE_DOWN
                .matcher(Files.readString(directory.resolve("n" + number + "@localhost.log")))
                .results()
                .count();
    }
}
