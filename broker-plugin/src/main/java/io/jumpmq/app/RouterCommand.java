package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.cli.Console;
import io.jumpmq.cli.RouterListCommand;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import io.jumpmq.gossip.Member;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code jumpmq router}: serves clients without a store, until a signal stops it. */
@Command(
        name = "router",
        description = {
            "Runs a router until it receives SIGTERM or Ctrl-C.",
            "A router accepts clients near them, routes by the cluster's catalog and forwards to the nodes. It stores nothing.",
            "See docs/routers.md."
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:clean shutdown", "2:startup failed", "4:the JVM ran out of memory", "70:internal error"})
final class RouterCommand implements Callable<Integer> {
    private static final int MAX_NAME_BYTES = 255;

    @Option(
            names = "--join",
            paramLabel = "HOST:PORT",
            description = "Cluster address of a node, or several with commas. Required.")
    private @Nullable String join;

    @Option(
            names = "--region",
            paramLabel = "NAME",
            description = "The router's site. Gossip prefers routers of the same region.")
    private String region = "";

    @Option(names = "--config", paramLabel = "FILE", description = "Configuration file, in rabbitmq.conf format.")
    private @Nullable Path config;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Overrides one setting; may be repeated.")
    private Map<String, String> set = new LinkedHashMap<>();

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            description = "Address that all listeners bind to. Default: all interfaces.")
    private @Nullable String host;

    @Option(names = "--node-name", paramLabel = "NAME", description = "Router name. Default: jumpmq@HOSTNAME.")
    private @Nullable String nodeName;

    @Option(names = "--port", paramLabel = "PORT", description = "AMQP port. Default: 5672; 0 picks a free port.")
    private @Nullable String port;

    @Option(
            names = "--management-port",
            paramLabel = "PORT",
            description = "Port of the HTTP API and management UI. Default: 15672; 'none' disables them.")
    private @Nullable String managementPort;

    @Option(
            names = "--prometheus-port",
            paramLabel = "PORT",
            description = "Port of the Prometheus metrics. Default: 15692; 'none' disables them.")
    private @Nullable String prometheusPort;

    @Option(
            names = "--cluster-port",
            paramLabel = "PORT",
            description = "UDP port for gossip, and TCP port for direct replies. Default: 25672.")
    private @Nullable String clusterPort;

    @Option(names = "--cluster-secret-file", paramLabel = "FILE", description = "A copy of the nodes' secret file.")
    private @Nullable String clusterSecretFile;

    @Option(
            names = "--plugins-dir",
            paramLabel = "DIRECTORY",
            description = "Directory with the plugin jars that the nodes have.")
    private @Nullable String pluginsDirectory;

    /** With its subcommands. */
    static CommandLine commandLine(Console console) {
        return new CommandLine(new RouterCommand()).addSubcommand(new RouterListCommand(console));
    }

    @Override
    public Integer call() {
        return ServerCommand.serve(this::settings, host, builder -> builder.router(region));
    }

    private Settings settings() {
        Settings.Builder sources = ServerCommand.sources(config, System.getenv());
        set.forEach((key, value) -> sources.set("--set", key, value));
        ServerCommand.option(sources, "--join", ClusterOptions.JOIN, join);
        ServerCommand.option(sources, "--node-name", Options.EXACT_NODE_NAME, nodeName);
        ServerCommand.option(sources, "--port", Options.TCP, port);
        ServerCommand.option(sources, "--management-port", Options.MANAGEMENT.port(), managementPort);
        ServerCommand.option(sources, "--prometheus-port", Options.PROMETHEUS.port(), prometheusPort);
        ServerCommand.option(sources, "--cluster-port", ClusterOptions.PORT, clusterPort);
        ServerCommand.option(sources, "--cluster-secret-file", ClusterOptions.SECRET_FILE, clusterSecretFile);
        ServerCommand.option(sources, "--plugins-dir", Options.PLUGINS_DIRECTORY, pluginsDirectory);
        Settings settings = sources.build();
        if (!settings.isSet(ClusterOptions.JOIN)) {
            throw new IllegalArgumentException(
                    "a router needs a cluster: pass --join HOST:PORT with the cluster port of a node");
        }
        requireLabel("--region", region, Member.MAX_REGION_BYTES);
        requireLabel("the router's name", NodeName.of(settings), MAX_NAME_BYTES);
        return settings;
    }

    private static void requireLabel(String what, String text, int maxBytes) {
        if (text.getBytes(UTF_8).length > maxBytes || text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    what + " must have at most " + maxBytes + " bytes and no control characters");
        }
    }
}
