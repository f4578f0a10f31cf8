package io.jumpmq.cli.ctl;

import io.jumpmq.cli.common.Console;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code jumpmq ctl VERB …}: the rabbitmqctl and rabbitmq-diagnostics commands that scripts use. */
@Command(
        name = "ctl",
        description = {
            "Runs the commands (verbs) of rabbitmqctl, rabbitmq-diagnostics and rabbitmq-upgrade.",
            "Columns, formats and exit codes follow RabbitMQ's. 'jumpmq ctl help' lists the verbs."
        })
public final class CtlCommand extends VerbCommand {
    @Option(names = "--priority", paramLabel = "N", description = "The priority of a policy. Default: 0.")
    long priority;

    @Option(
            names = "--apply-to",
            paramLabel = "WHAT",
            description =
                    "What a policy applies to: all (default), queues, classic_queues, quorum_queues, streams or exchanges.")
    String applyTo = "all";

    @Option(
            names = "--within",
            paramLabel = "N",
            description = "For check_certificate_expiration: fail if a certificate expires within N units. Default: 4.")
    int within = 4;

    @Option(
            names = "--unit",
            paramLabel = "UNIT",
            description =
                    "The unit of --within: days, weeks (default), months or years. For status and memory_breakdown:"
                            + " bytes, kb, mb, gb (default) or tb.")
    String unit = "weeks";

    @Option(
            names = {"-e", "--if-empty"},
            description = "Delete a queue only if it is empty.")
    boolean ifEmpty;

    @Option(
            names = {"-u", "--if-unused"},
            description = "Delete a queue only if it has no consumers.")
    boolean ifUnused;

    @Option(
            names = "--global",
            description = "Apply the verb to all virtual hosts. For list_user_limits: list all users' limits.")
    boolean global;

    @Option(names = "--user", paramLabel = "NAME", description = "The user whose limits are listed. Default: guest.")
    String user = "guest";

    @Option(names = "--limit", paramLabel = "N", description = "Close at most N connections. Default: all.")
    int limit;

    @Option(names = "--online", description = "List only queues whose node is reachable.")
    boolean online;

    @Option(names = "--offline", description = "List only queues that are down.")
    boolean offline;

    @Option(names = "--local", description = "List only queues hosted on the node at --uri.")
    boolean local;

    @Option(
            names = "--across-all-vhosts",
            description = "For check_for_quorum_queues_without_an_elected_leader: check all virtual hosts.")
    boolean acrossAllVhosts;

    @Option(
            names = {"-d", "--description"},
            paramLabel = "TEXT",
            description = "The description of a virtual host.")
    @Nullable String description;

    @Option(names = "--tags", paramLabel = "TAGS", description = "The tags of a virtual host, separated by commas.")
    @Nullable String tags;

    @Option(
            names = "--default-queue-type",
            paramLabel = "TYPE",
            description = "The default queue type of a virtual host: classic, quorum or elastic.")
    @Nullable String defaultQueueType;

    @Option(names = "--pre-hashed-password", description = "Treat the given password as a hash from hash_password.")
    boolean preHashedPassword;

    @Option(
            names = "--skip-if-unchanged",
            description =
                    "For import_definitions: import nothing if the last import with this option had the same file.")
    boolean skipIfUnchanged;

    @Option(names = "--yes", description = "Do not ask at a terminal before a verb deletes messages.")
    private boolean yes;

    public CtlCommand(Console console) {
        super(console, "ctl", Verbs.ALL.keySet());
    }

    boolean mayAsk() {
        return !yes && console().interactive();
    }

    @Override
    public Map<String, String> verbs() {
        return Verbs.summaries();
    }

    @Override
    CtlException unknown(String name) {
        String advice = UnsupportedVerbs.ADVICE.get(name);
        return advice == null
                ? notFound(name, Verbs.ALL.keySet(), Map.of())
                : new CtlException(
                        CtlException.SOFTWARE, "Error:\n'" + name + "' is not supported by JumpMQ: " + advice);
    }

    @Override
    Task task(String name, List<String> arguments) {
        Verb known = Verbs.ALL.get(name);
        if (known == null) {
            throw unknown(name);
        }
        requireArguments(arguments, known.usage(), known.min(), known.max());
        return () -> known.action().run(this, arguments);
    }
}
