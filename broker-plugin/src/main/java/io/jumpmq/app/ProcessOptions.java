package io.jumpmq.app;

import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that {@code jumpmq server} and {@code jumpmq router} share. */
final class ProcessOptions {
    private static final String CONFIG_VARIABLE = "JUMPMQ_CONFIG_FILE";

    @Option(names = "--config", paramLabel = "FILE", description = "Configuration file, in rabbitmq.conf format.")
    private @Nullable Path config;

    @Option(names = "--port", paramLabel = "PORT", description = "AMQP port. Default: 5672; 0 picks a free port.")
    private @Nullable String port;

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            description = "Address that all listeners bind to. Default: all interfaces.")
    private @Nullable String host;

    @Option(
            names = "--plugins-dir",
            paramLabel = "DIRECTORY",
            description = "Directory of plugin jars. Default: 'plugins' next to the data directory, if it exists.")
    private @Nullable String pluginsDirectory;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Overrides one setting; may be repeated.")
    private Map<String, String> set = new LinkedHashMap<>();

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

    @Option(names = "--node-name", paramLabel = "NAME", description = "Node name. Default: jumpmq@HOSTNAME.")
    private @Nullable String nodeName;

    @Option(
            names = "--cluster-port",
            paramLabel = "PORT",
            description = "TCP and UDP port for cluster traffic. Default: 25672 in a cluster, otherwise none.")
    private @Nullable String clusterPort;

    @Option(
            names = "--cluster-secret-file",
            paramLabel = "FILE",
            description =
                    "File with the secret shared by all nodes and routers; the first node creates it if it is missing.")
    private @Nullable String clusterSecretFile;

    @Option(
            names = "--join",
            paramLabel = "HOST:PORT",
            description = "Cluster address of an existing node, or several addresses separated by commas."
                    + " A router requires this option. Without it, a new node starts its own cluster.")
    private @Nullable String join;

    /** The address for all listeners; null if each has its own. */
    @Nullable String host() {
        return host;
    }

    /** The settings of the configuration files, the environment and these options. */
    Settings.Builder sources() {
        Settings.Builder settings = sources(config, System.getenv());
        set.forEach((key, value) -> settings.set("--set", key, value));
        apply(settings, "--plugins-dir", Options.PLUGINS_DIRECTORY, pluginsDirectory);
        apply(settings, "--management-port", Options.MANAGEMENT.port(), managementPort);
        apply(settings, "--prometheus-port", Options.PROMETHEUS.port(), prometheusPort);
        apply(settings, "--port", Options.TCP, port);
        apply(settings, "--node-name", Options.EXACT_NODE_NAME, nodeName);
        apply(settings, "--cluster-port", ClusterOptions.PORT, clusterPort);
        apply(settings, "--cluster-secret-file", ClusterOptions.SECRET_FILE, clusterSecretFile);
        apply(settings, "--join", ClusterOptions.JOIN, join);
        return settings;
    }

    /** The settings of the configuration files and of the environment. */
    static Settings.Builder sources(@Nullable Path config, Map<String, String> environment) {
        Settings.Builder settings = new Settings.Builder(environment);
        String file = environment.getOrDefault(CONFIG_VARIABLE, environment.get("RABBITMQ_CONFIG_FILE"));
        if (config != null) {
            settings.file(config);
        } else if (file != null) {
            settings.file(Path.of(file));
        }
        String more = environment.get("RABBITMQ_CONFIG_FILES");
        if (more != null) {
            settings.file(Path.of(more));
        }
        return settings.environment();
    }

    /** Overrides a setting with the value of a command-line option, if it was given. */
    static void apply(
            Settings.Builder settings, String name, io.jumpmq.config.Option<?> option, @Nullable String value) {
        if (value != null) {
            settings.set(name, option.key(), value);
        }
    }
}
