package io.jumpmq.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Table;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.management.api.nodes.RabbitMqPlugins;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code jumpmq plugins}: the rabbitmq-plugins commands that scripts use. Plugins are installed and removed as files,
 * so there is nothing to enable or disable.
 */
@Command(
        name = "plugins",
        description = {
            "Lists the plugins of a running node, as rabbitmq-plugins does.",
            "To enable a plugin, put its jar into the server's --plugins-dir and restart the server. See docs/integrate/plugins.md."
        },
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
final class PluginsCommand {
    private final Console console;

    private PluginsCommand(Console console) {
        this.console = console;
    }

    static CommandLine commandLine(Console console) {
        return new CommandLine(new PluginsCommand(console));
    }

    /**
     * Lists the plugins. The options {@code -E} and {@code -e} filter nothing out, because every installed plugin is
     * enabled.
     */
    @Command(name = "list", description = "Lists plugins.", mixinStandardHelpOptions = true)
    @SuppressWarnings("UnusedVariable") // Scripts pass options that have no effect here but must be accepted.
    int list(
            @Parameters(
                            paramLabel = "PATTERN",
                            arity = "0..1",
                            defaultValue = ".*",
                            description = "A regular expression to search for in plugin names.")
                    String pattern,
            @Option(
                            names = {"-E", "--enabled"},
                            description = "No effect: all installed plugins are explicitly enabled.")
                    boolean explicit,
            @Option(
                            names = {"-e", "--implicitly-enabled"},
                            description = "No effect: all installed plugins are enabled.")
                    boolean implicit,
            @Option(
                            names = {"-m", "--minimal"},
                            description = "Print only the names.")
                    boolean minimal,
            @Option(
                            names = {"-v", "--verbose"},
                            description = "Print all details.")
                    boolean verbose,
            @Option(
                            names = {"-q", "--quiet"},
                            description = "Omit the banner.")
                    boolean quiet,
            @Option(
                            names = {"-s", "--silent"},
                            description = "Omit the banner and the legend.")
                    boolean silent,
            @Option(
                            names = "--formatter",
                            paramLabel = "FORMAT",
                            defaultValue = "table",
                            description = "Output format: table (default) or json.")
                    String formatter,
            @Mixin Connect connect) {
        if (!List.of("table", "json").contains(formatter)) {
            throw new UsageException("--formatter must be table or json, not '" + formatter + "'");
        }
        ManagementClient client = connect.client();
        String node = node(client);
        List<JsonNode> plugins = plugins(client, node, compiled(pattern));
        if (formatter.equals("json")) {
            console.print(json(plugins, minimal, verbose));
            return ExitCodes.OK;
        }
        if (!quiet && !silent) {
            console.print("Listing plugins with pattern \"" + pattern + "\" ...\n");
        }
        if (!minimal && !silent) {
            console.print(" Configured: E = explicitly enabled; e = implicitly enabled\n | Status: * = running on "
                    + node + "\n |/\n");
        }
        if (minimal || verbose) {
            plugins.forEach(plugin -> console.print(minimal ? name(plugin) + "\n" : described(plugin)));
        } else {
            Table table = new Table(" ");
            plugins.forEach(plugin -> table.add("[E*]", name(plugin), version(plugin)));
            console.print(table.text());
        }
        return ExitCodes.OK;
    }

    @Command(
            name = "is_enabled",
            description = "Checks that plugins are enabled. Exits with 1 if one is not.",
            mixinStandardHelpOptions = true)
    int isEnabled(
            @Parameters(paramLabel = "NAME", arity = "1..*", description = "The plugin names.") List<String> names,
            @Mixin Connect connect) {
        ManagementClient client = connect.client();
        String node = node(client);
        List<String> enabled = plugins(client, node, compiled("")).stream()
                .map(PluginsCommand::name)
                .toList();
        for (String name : names) {
            console.print("Plugin " + name
                    + (enabled.contains(name) ? " is enabled on node " : " is not enabled on node ") + node + "\n");
        }
        return enabled.containsAll(names) ? ExitCodes.OK : ExitCodes.NO;
    }

    @Command(
            name = "enable",
            description =
                    "Succeeds for RabbitMQ plugins whose function is built in, and exits with 2 for any other plugin."
                            + " Changes nothing and needs no running node.",
            mixinStandardHelpOptions = true)
    int enable(
            @Parameters(paramLabel = "NAME", arity = "1..*", description = "The plugin names.") List<String> names,
            @Mixin SwitchOptions options) {
        List<String> others = names.stream()
                .filter(name -> !RabbitMqPlugins.BUILT_IN.contains(name))
                .toList();
        if (!others.isEmpty()) {
            throw new UsageException("cannot enable " + String.join(", ", others)
                    + ": not built in, and JumpMQ cannot run RabbitMQ plugins (built in: "
                    + String.join(", ", RabbitMqPlugins.BUILT_IN)
                    + "); to add a JumpMQ plugin, put its jar into the server's --plugins-dir and restart the server");
        }
        if (!options.quiet) {
            names.forEach(name -> console.print("Plugin " + name + " is built in; there is nothing to enable.\n"));
        }
        return ExitCodes.OK;
    }

    @Command(
            name = "disable",
            description =
                    "Accepts the names of RabbitMQ plugins, and warns that built-in ones stay enabled. Exits with 2"
                            + " for any other name. Changes nothing and needs no running node.",
            mixinStandardHelpOptions = true)
    int disable(
            @Parameters(paramLabel = "NAME", arity = "1..*", description = "The plugin names.") List<String> names,
            @Mixin SwitchOptions options) {
        for (String name : names) {
            if (RabbitMqPlugins.BUILT_IN.contains(name)) {
                // Not an error: by default, Ansible disables every plugin that a playbook does not name.
                console.err().println("Warning: plugin " + name + " is built in and stays enabled.");
            } else if (!name.startsWith("rabbitmq_")) {
                throw new UsageException("cannot disable " + name
                        + ": remove its jar from the server's --plugins-dir and restart the server");
            } else if (!options.quiet) {
                console.print("Plugin " + name + " is not part of JumpMQ; there is nothing to disable.\n");
            }
        }
        return ExitCodes.OK;
    }

    /** The options that setup scripts pass to enable and disable. */
    static final class SwitchOptions {
        @Option(names = "--offline", description = "No effect.")
        boolean offline;

        @Option(names = "--online", description = "No effect.")
        boolean online;

        @Option(
                names = {"-n", "--node"},
                paramLabel = "NODE",
                defaultValue = "",
                description = "No effect.")
        String node = "";

        @Option(
                names = {"-q", "--quiet", "-s", "--silent"},
                description = "Print only errors and warnings.")
        boolean quiet;
    }

    private static Pattern compiled(String pattern) {
        try {
            return Pattern.compile(pattern);
        } catch (PatternSyntaxException e) {
            throw new UsageException("'" + pattern + "' is not a valid regular expression: " + e.getDescription());
        }
    }

    private static String node(ManagementClient client) {
        return client.get(ManagementClient.path("ctl", "state")).path("node").asText();
    }

    private static List<JsonNode> plugins(ManagementClient client, String node, Pattern pattern) {
        List<JsonNode> matching = new ArrayList<>();
        client.get(ManagementClient.path("nodes", node, "plugins")).forEach(plugin -> {
            if (pattern.matcher(name(plugin)).find()) {
                matching.add(plugin);
            }
        });
        return matching;
    }

    private static String name(JsonNode plugin) {
        return plugin.path("name").asText();
    }

    private static String version(JsonNode plugin) {
        return plugin.path("version").asText();
    }

    private static String described(JsonNode plugin) {
        StringBuilder text = new StringBuilder("[E*] " + name(plugin) + "\n");
        plugin.properties().forEach(fact -> {
            if (!fact.getKey().equals("name")) {
                text.append("     ").append(fact.getKey()).append(": ");
                text.append(fact.getValue().isTextual() ? fact.getValue().asText() : fact.getValue())
                        .append('\n');
            }
        });
        return text.toString();
    }

    /** RabbitMQ's JSON format, except that versions are strings instead of lists of character codes. */
    private static String json(List<JsonNode> plugins, boolean minimal, boolean verbose) {
        List<Map<String, Object>> all = new ArrayList<>();
        for (JsonNode plugin : plugins) {
            Map<String, Object> map = new LinkedHashMap<>();
            map.put("name", name(plugin));
            if (!minimal) {
                map.put("enabled", "enabled");
                map.put("running", true);
                map.put("version", version(plugin));
                map.put("running_version", version(plugin));
            }
            if (verbose) {
                plugin.properties().forEach(fact -> map.putIfAbsent(fact.getKey(), fact.getValue()));
            }
            all.add(map);
        }
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("format", minimal ? "minimal" : verbose ? "verbose" : "normal");
        document.put("plugins", all);
        document.put("status", "running");
        try {
            return Json.MAPPER.writeValueAsString(document) + "\n";
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }
}
