package io.jumpmq.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Table;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cluster.link.ClusterSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq cluster}: shows the cluster's members, and adds or removes nodes. */
@Command(
        name = "cluster",
        description = {
            "Shows and changes cluster membership.",
            "Each command goes to the running node at --uri.",
            "See docs/operate/cluster.md."
        },
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
final class ClusterCommands {
    private static final String[] TITLES = {"NAME", "ROLE", "STATE", "APPLIED", "ADDRESS", "VERSION"};

    private final Console console;

    private ClusterCommands(Console console) {
        this.console = console;
    }

    static CommandLine commandLine(Console console) {
        return new CommandLine(new ClusterCommands(console)).addSubcommand(new ClusterMoveCommand(console));
    }

    @Command(
            name = "status",
            description = "Shows the state of all nodes. Exits with 1 if the node at --uri has no quorum.",
            mixinStandardHelpOptions = true)
    int status(
            @Option(
                            names = "--format",
                            paramLabel = "text|json",
                            defaultValue = "text",
                            description = "Output format: text (default) or json.")
                    Format format,
            @Mixin Connect connect) {
        JsonNode status = client(connect).get(ManagementClient.path("cluster"));
        console.print(format == Format.json ? Json.pretty(status) : text(status));
        return status.path("quorum").asBoolean() ? ExitCodes.OK : ExitCodes.NO;
    }

    @Command(
            name = "init",
            description =
                    "Creates the secret file of a new cluster if it is missing, and prints the commands that start the nodes.",
            mixinStandardHelpOptions = true)
    int init(
            @Parameters(
                            paramLabel = "FILE",
                            arity = "0..1",
                            defaultValue = "cluster.secret",
                            description = "The secret file to create. Default: cluster.secret.")
                    Path file) {
        try {
            if (Files.notExists(file)) {
                ClusterSecret.make(file);
            }
        } catch (IOException e) {
            throw new UsageException("cannot write the cluster secret file: " + e.getMessage());
        }
        console.print("Every node needs a copy of " + file + ", readable only by the user that runs the node.\n\n"
                + "Start the first node, which keeps any data that it has:\n"
                + "  jumpmq server --node-name n1 --cluster-secret-file " + file + "\n"
                + "Start each other node with an empty data directory; FIRST is the host of the first node:\n"
                + "  jumpmq server --node-name n2 --cluster-secret-file " + file + " --join FIRST:25672\n");
        return ExitCodes.OK;
    }

    @Command(
            name = "join",
            description = {
                "Makes the node at --uri join the cluster of another node.",
                "The joining node must have a cluster port and must not be clustered with other nodes."
                        + " Joining deletes that node's data. Confirm the deletion with --discard."
            },
            mixinStandardHelpOptions = true)
    int join(
            @Parameters(
                            paramLabel = "HOST:PORT",
                            description = "The host and cluster port of any node in the cluster to join.")
                    String contact,
            @Option(names = "--discard", description = "Delete all queues, messages and users of the joining node.")
                    boolean discard,
            @Mixin Connect connect) {
        client(connect).post(ManagementClient.path("cluster", "join"), Map.of("contact", contact, "discard", discard));
        console.print("The node has joined. 'jumpmq cluster status' shows all nodes.\n");
        return ExitCodes.OK;
    }

    @Command(
            name = "leave",
            description = {
                "Removes the node at --uri from its cluster permanently. Lists the queues that will be deleted and asks first.",
                "To take a node down temporarily, stop its process instead."
            },
            mixinStandardHelpOptions = true)
    int leave(
            @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes,
            @Mixin Connect connect) {
        ManagementClient client = client(connect);
        int code = remove(
                client,
                client.get(ManagementClient.path("cluster")).path("node").asText(),
                yes);
        if (code == ExitCodes.OK) {
            console.print(
                    "The node's broker has stopped. To add it to a cluster as a new node, run 'jumpmq cluster join HOST:PORT --discard'.\n");
        }
        return code;
    }

    @Command(
            name = "forget",
            description = {
                "Removes a permanently lost node from the cluster. Lists the queues that will be deleted and asks first.",
                "If you get the node's disk back later, 'jumpmq store recover' gives access to the messages on it."
            },
            mixinStandardHelpOptions = true)
    int forget(
            @Parameters(paramLabel = "NODE", description = "The node's name.") String node,
            @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes,
            @Mixin Connect connect) {
        return remove(client(connect), node, yes);
    }

    private int remove(ManagementClient client, String node, boolean yes) {
        console.print(belongings(node, client.get(ManagementClient.path("cluster", "nodes", node, "belongings"))));
        if (!yes && !(console.interactive() && console.confirms("Remove the node and delete its queues?"))) {
            console.print("Nothing was changed. Use --yes to remove the node and delete its queues.\n");
            return ExitCodes.NO;
        }
        client.delete(ManagementClient.path("cluster", "nodes", node));
        console.print("Node " + node + " was removed from the cluster.\n");
        return ExitCodes.OK;
    }

    @Command(
            name = "transfer-leader",
            description =
                    "Makes another node the cluster's leader, for example before maintenance. Clients are not affected.",
            mixinStandardHelpOptions = true)
    int transfer(
            @Parameters(paramLabel = "NODE", description = "The node's name.") String node, @Mixin Connect connect) {
        client(connect).put(ManagementClient.path("cluster", "leader"), Map.of("name", node));
        console.print("Node " + node + " is now the leader.\n");
        return ExitCodes.OK;
    }

    static ManagementClient client(Connect connect) {
        try {
            return connect.client();
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    // Formats the cluster status as text.

    private static String text(JsonNode status) {
        Table table = new Table().add(TITLES);
        List<String> alarms = new ArrayList<>();
        for (JsonNode node : status.path("nodes")) {
            String name = node.path("name").asText();
            table.add(
                    name,
                    node.path("role").asText(),
                    node.path("reachable").asBoolean() ? "up" : "unreachable",
                    node.path("applied_index").isNull()
                            ? "?"
                            : node.path("applied_index").asText(),
                    node.path("address").asText(),
                    node.path("version").asText());
            node.path("alarms").forEach(alarm -> alarms.add(name + ": " + alarm.asText()));
        }
        StringBuilder text = new StringBuilder("Cluster ")
                .append(status.path("name").asText())
                .append(", as seen by ")
                .append(status.path("node").asText())
                .append(": ")
                .append(
                        status.path("quorum").asBoolean()
                                ? "quorum is available.\n"
                                : "NO QUORUM. This node cannot change the topology, but still routes messages.\n")
                .append('\n');
        text.append(table.text());
        text.append(votingNote("\n", status));
        status.path("nodes").forEach(node -> text.append(tags(node)));
        status.path("links").forEach(link -> text.append(link(link)));
        status.path("moves").forEach(move -> text.append(move(move)));
        alarms.forEach(alarm -> text.append("\n! ").append(alarm));
        return text.toString().stripTrailing() + "\n";
    }

    private static String tags(JsonNode node) {
        JsonNode tags = node.path("node_tags");
        return tags.isEmpty() ? "" : "\nTags of " + node.path("name").asText() + ": " + tags;
    }

    /** Describes the messages that wait on, or were dropped by, a link between nodes; empty if there are none. */
    private static String link(JsonNode link) {
        String to = "\nTo " + link.path("name").asText() + ", ";
        long dropped = link.path("dropped").asLong();
        return lag(to + "not received yet", link.path("unreceived"))
                + lag(to + "not flushed yet", link.path("unflushed"))
                + (dropped == 0
                        ? ""
                        : String.format(Locale.ROOT, "%sdropped while it was unreachable: %,d messages", to, dropped));
    }

    private static String lag(String title, JsonNode lag) {
        long messages = lag.path("messages").asLong();
        return messages == 0
                ? ""
                : String.format(
                        Locale.ROOT,
                        "%s: %,d messages, %,d bytes, %,d ms",
                        title,
                        messages,
                        lag.path("bytes").asLong(),
                        lag.path("milliseconds").asLong());
    }

    private static String move(JsonNode move) {
        return String.format(
                Locale.ROOT,
                "%nQueue '%s' in virtual host '%s' is moving from %s to %s: %s",
                move.path("name").asText(),
                move.path("vhost").asText(),
                move.path("from").asText(),
                move.path("to").asText(),
                ClusterMoveCommand.left(move));
    }

    private static String belongings(String node, JsonNode all) {
        StringBuilder text = new StringBuilder(String.format(
                Locale.ROOT,
                "Removing node %s deletes %,d queues with their messages, and %,d bindings to them.%n",
                node,
                all.path("queue_count").asInt(),
                all.path("binding_count").asInt()));
        for (JsonNode queue : all.path("queues")) {
            text.append("  '" + queue.path("name").asText() + "' in virtual host '"
                    + queue.path("vhost").asText() + "'\n");
        }
        for (JsonNode queue : all.path("moving_queues")) {
            text.append("Queue '" + queue.path("name").asText() + "' in virtual host '"
                    + queue.path("vhost").asText()
                    + "' is moving, and will lose the messages that are on that node.\n");
        }
        for (JsonNode queue : all.path("unsynchronized_queues")) {
            text.append(
                    "Queue '" + queue.path("name").asText() + "' in virtual host '"
                            + queue.path("vhost").asText()
                            + "' has no other replica in sync. It will be down until 'jumpmq queues force-leader', which may lose messages.\n");
        }
        boolean isCurrent = all.path("is_current").asBoolean(true);
        if (all.path("replica_count").asInt() > 0) {
            text.append(String.format(
                    Locale.ROOT,
                    "%,d other queues lose a replica%s.%n",
                    all.path("replica_count").asInt(),
                    isCurrent ? ", but no messages" : ""));
        }
        if (!isCurrent) {
            text.append(
                    "The cluster has no leader, so this list may be outdated. If other nodes were restored from backups,"
                            + " the confirmed messages that only " + node + " has will be lost.\n");
        }
        for (JsonNode ring : all.path("rings")) {
            text.append(String.format(
                    Locale.ROOT,
                    "On exchange '%s' in virtual host '%s', these queues own %.2f %% of all keys, which will move to the remaining queues.%n",
                    ring.path("exchange").asText(),
                    ring.path("vhost").asText(),
                    100 * ring.path("share").asDouble()));
        }
        return text.append(votingNote("Afterwards: ", all)).toString();
    }

    private static String votingNote(String prefix, JsonNode document) {
        String note = document.path("voting_note").asText();
        return note.isEmpty() ? "" : prefix + note + "\n";
    }
}
