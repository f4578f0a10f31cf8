package io.jumpmq.cli.ctl;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.ring.ElasticCommands;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code jumpmq queues VERB …}: what scripts do with rabbitmq-queues. */
@Command(
        name = "queues",
        description = {
            "Manages the replicas of quorum queues and the members of elastic queues.",
            "The verbs, which 'jumpmq queues help' lists, follow rabbitmq-queues; see docs/replication.md.",
            "The commands for elastic queues have their own options, and the exit codes of 'jumpmq'; see docs/elastic-queues.md."
        })
public final class QueuesCommand extends VerbCommand {
    @Option(
            names = "--vhost-pattern",
            paramLabel = "REGEX",
            description = "For grow and rebalance: only virtual hosts that match. Default: all.")
    String vhostPattern = ".*";

    @Option(
            names = "--queue-pattern",
            paramLabel = "REGEX",
            description = "For grow and rebalance: only queues that match. Default: all.")
    String queuePattern = ".*";

    @Option(
            names = "--membership",
            paramLabel = "KIND",
            description = "For add_member and grow: promotable (default) or voter. Either counts once it is in sync.")
    String membership = "promotable";

    @Option(names = "--errors-only", description = "For grow and shrink: list only the queues that failed.")
    boolean errorsOnly;

    @Option(names = "--yes", description = "For force-leader: do not ask for confirmation.")
    boolean yes;

    private QueuesCommand(Console console) {
        super(console, "queues", ReplicaVerbs.ALL.keySet());
    }

    /** The command on this console, with its subcommands for elastic queues. */
    public static CommandLine commandLine(Console console) {
        return ElasticCommands.addTo(new CommandLine(new QueuesCommand(console)), console);
    }

    @Override
    public Map<String, String> verbs() {
        Map<String, String> summaries = new LinkedHashMap<>();
        ReplicaVerbs.ALL.values().forEach(known -> summaries.put(known.usage(), known.summary()));
        return summaries;
    }

    @Override
    Task task(String name, List<String> arguments) {
        ReplicaVerbs.Entry known = find(name, ReplicaVerbs.ALL);
        requireArguments(arguments, known.usage(), known.arity(), known.arity());
        return () -> known.action().run(this, arguments);
    }
}
