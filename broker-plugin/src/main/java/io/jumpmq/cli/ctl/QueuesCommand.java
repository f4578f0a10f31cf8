package io.jumpmq.cli.ctl;

import io.jumpmq.cli.Console;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq queues VERB …}: what scripts do with rabbitmq-queues. */
@Command(
        name = "queues",
        description = {
            "Shows and changes the replicas of quorum queues, as rabbitmq-queues does.",
            "'jumpmq queues help' lists the verbs. See docs/replication.md."
        })
public final class QueuesCommand extends VerbCommand {
    @Parameters(
            index = "0",
            paramLabel = "VERB",
            arity = "0..1",
            completionCandidates = Names.class,
            description = "The verb to run.")
    private @Nullable String verb;

    @Parameters(
            index = "1..*",
            paramLabel = "ARGUMENT",
            description = "The verb's arguments; see 'jumpmq queues help'.")
    private List<String> arguments = List.of();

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

    /** The verbs, for completion. */
    static final class Names implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return ReplicaVerbs.ALL.keySet().iterator();
        }
    }

    /** The command on this console. */
    public QueuesCommand(Console console) {
        super(console, "queues");
    }

    @Override
    public Map<String, String> verbs() {
        Map<String, String> summaries = new LinkedHashMap<>();
        ReplicaVerbs.ALL.values().forEach(known -> summaries.put(known.usage(), known.summary()));
        return summaries;
    }

    @Override
    @Nullable String verb() {
        return verb;
    }

    @Override
    Task task(String name) {
        ReplicaVerbs.Entry known = find(name, ReplicaVerbs.ALL);
        requireArguments(arguments, known.usage(), known.arity(), known.arity());
        return () -> known.action().run(this, arguments);
    }
}
