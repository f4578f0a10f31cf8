package io.jumpmq.cli.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.broker.queue.tenant.TenantNames;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.OutputOptions.Style;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.ring.ElasticCommands;
import io.jumpmq.cli.ring.QueueChangeCommand;
import io.jumpmq.management.api.common.NextCommand;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** {@code jumpmq queues VERB …}: the rabbitmq-queues commands that scripts use. */
@Command(
        name = "queues",
        description = {
            "Manages stuck keys, dead letters, the replicas of quorum queues, and the members and tenants of elastic queues.",
            "'jumpmq queues help' lists the verbs, which work like those of rabbitmq-queues.",
            "The commands 'members', 'locate', 'preview', 'set' and 'change' are not verbs, and use the exit codes that 'jumpmq --help' lists.",
            "See docs/operate/cluster.md, docs/operate/runbook.md and docs/elastic/keys-and-order.md."
        })
public final class QueuesCommand extends VerbCommand {
    private static final Map<String, Entry> VERBS =
            new TreeMap<>(Stream.of(ReplicaVerbs.ALL, KeyVerbs.ALL, TenantVerbs.ALL, List.of(RunningVerb.ENTRY))
                    .flatMap(List::stream)
                    .collect(Collectors.toMap(Entry::name, entry -> entry)));

    private static final Map<String, String> ELSEWHERE =
            Map.of("list", "jumpmq ctl list_queues", "list_queues", "jumpmq ctl list_queues");

    @Option(
            names = "--vhost-pattern",
            paramLabel = "REGEX",
            description = "For 'grow' and 'rebalance': select only virtual hosts whose names match. Default: all.")
    String vhostPattern = ".*";

    @Option(
            names = "--queue-pattern",
            paramLabel = "REGEX",
            description = "For 'grow' and 'rebalance': select only queues whose names match. Default: all.")
    String queuePattern = ".*";

    @Option(
            names = "--membership",
            paramLabel = "KIND",
            description = "For 'add_member' and 'grow': 'promotable' (default) or 'voter'."
                    + " With either value, the new replica becomes a full member once it is in sync.")
    String membership = "promotable";

    @Option(names = "--errors-only", description = "For 'grow' and 'shrink': list only the queues that failed.")
    boolean errorsOnly;

    @Option(
            names = "--yes",
            description = "For 'force-leader', 'purge' and 'skip', or with --stuck-keys: do not ask for confirmation.")
    boolean yes;

    @Option(
            names = "--key",
            paramLabel = "KEY",
            preprocessor = ListedKey.class,
            description = "For 'peek' and 'redrive': select only messages with this key.")
    @Nullable String key;

    @Option(
            names = "--tenant",
            paramLabel = "TENANT",
            preprocessor = ListedKey.class,
            description = "For 'pause', 'resume', 'purge' and 'tenants': the tenant to act on."
                    + " An empty name selects the messages without a tenant."
                    + " If you also give a key, this option names that key's tenant.")
    @Nullable String tenant;

    @Option(
            names = "--weight",
            paramLabel = "WEIGHT",
            description = "For 'set-tenant': the tenant's relative share of the consumers' time.")
    private @Nullable String weight;

    @Option(
            names = "--rate",
            paramLabel = "RATE",
            description = "For 'set-tenant': the tenant's highest delivery rate, such as 50/s, 600/m or 1000/h.")
    private @Nullable String rate;

    @Option(
            names = "--max-unacked",
            paramLabel = "N",
            description = "For 'set-tenant': how many unacknowledged deliveries the tenant may have.")
    private @Nullable String maxUnacked;

    @Option(
            names = "--max-length",
            paramLabel = "N",
            description =
                    "For 'set-tenant': how many ready messages the tenant may have. Further publishes are nacked.")
    private @Nullable String maxLength;

    @Option(
            names = "--hex",
            description =
                    "Read the key as hexadecimal bytes. If you give a tenant but no key, read the tenant's name as hexadecimal bytes.")
    private boolean hex;

    @Option(
            names = "--dry-run",
            description = "For 'purge' and 'redrive', or with --stuck-keys: show the effect without changing anything.")
    boolean dryRun;

    @Option(
            names = "--all",
            description =
                    "For 'pause' and 'resume': act on the whole queue. For 'peek' with --key: list all messages of the key.")
    boolean all;

    @Option(
            names = "--position",
            paramLabel = "N",
            description = "For 'skip' in a paused queue: skip the message that 'peek' shows at this position.")
    @Nullable Integer position;

    @Option(
            names = "--sequence",
            paramLabel = "N",
            description =
                    "For 'skip': skip only the message with this sequence number, as shown by 'stuck' and 'peek'."
                            + " Repeating the command then cannot skip another message. Also give the key, unless the queue is paused.")
    @Nullable Long sequence;

    @Option(
            names = "--stuck-keys",
            description = "For 'retry', 'resume' and 'skip': act on all stuck keys, after showing a preview.")
    boolean stuckKeys;

    @Option(
            names = "--for",
            paramLabel = "DURATION",
            description =
                    "For 'pause': resume after this time, such as 90s, 15m, 2h or 1d. The maximum is 365d. Default: wait for 'resume'.")
    @Nullable String duration;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "How many entries to list. 'peek --all' lists 100 messages by default, and at most 10000."
                    + " 'tenants' lists the 20 largest backlogs by default, and at most 1000."
                    + " 'running' lists 1000 deliveries by default, which is also its maximum.")
    @Nullable Integer limit;

    /**
     * Treats {@code --key --hex ff00} as {@code --key ff00 --hex}, so that a binary key can be pasted as the {@code
     * stuck} verb prints it.
     */
    static final class ListedKey implements CommandLine.IParameterPreprocessor {
        @Override
        public boolean preprocess(Stack<String> rest, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            if (rest.size() > 1 && rest.peek().equals("--hex")) {
                rest.push(rest.remove(rest.size() - 2));
            }
            return false;
        }
    }

    /** One verb. Its usage consists of its name, a placeholder for each argument, and optional parts in brackets. */
    record Entry(String usage, Action action, String summary) {
        String name() {
            return usage.split(" ", -1)[0];
        }

        int minArguments() {
            return placeholders(usage.replaceAll("\\[.*", ""));
        }

        int maxArguments() {
            return placeholders(usage.replaceAll("\\[--.*", ""));
        }

        private static int placeholders(String text) {
            return text.strip().split(" ", -1).length - 1;
        }
    }

    /** What a verb does. */
    interface Action {
        void run(QueuesCommand command, List<String> arguments) throws InterruptedException;
    }

    private QueuesCommand(Console console) {
        super(console, "queues", VERBS.keySet());
    }

    /** Creates the command, with the subcommands that have options of their own. */
    public static CommandLine commandLine(Console console) {
        ElasticCommands.Tables tables = (columns, documents, style, headers) ->
                Rows.of(columns, documents).in(style, headers);
        return ElasticCommands.addTo(new CommandLine(new QueuesCommand(console)), console, tables)
                .addSubcommand(new QueueChangeCommand(console, tables));
    }

    /** Aligned text on a terminal. Otherwise the output is tab-separated, because scripts parse it. */
    @Override
    Style defaultStyle() {
        return Console.printsToTerminal() ? Style.text : Style.table;
    }

    @Override
    public Map<String, String> verbs() {
        Map<String, String> summaries = new LinkedHashMap<>();
        VERBS.values().forEach(known -> summaries.put(known.usage(), known.summary()));
        return summaries;
    }

    @Override
    CtlException unknown(String name) {
        return notFound(name, VERBS.keySet(), ELSEWHERE);
    }

    @Override
    Task task(String name, List<String> arguments) {
        Entry known = VERBS.get(name);
        if (known == null) {
            throw unknown(name);
        }
        requireArguments(arguments, known.usage(), known.minArguments(), known.maxArguments());
        requireSupport(known, "--key", key != null);
        requireSupport(known, "--dry-run", dryRun);
        requireSupport(known, "--all", all);
        requireSupport(known, "--stuck-keys", stuckKeys);
        requireSupport(known, "--sequence", sequence != null);
        requireSupport(known, "--for", duration != null);
        requireSupport(known, "--limit", limit != null);
        requireSupport(known, "--tenant", tenant != null);
        tenantRules().keySet().forEach(option -> requireSupport(known, option, true));
        return () -> known.action().run(this, arguments);
    }

    /**
     * Refuses an option that this verb does not support. Ignoring it could make the verb affect more than the user
     * intended.
     */
    private static void requireSupport(Entry verb, String option, boolean isGiven) {
        if (isGiven && !verb.usage().contains(option)) {
            throw CtlException.usage(verb.name() + " has no option " + option + ". Usage: " + verb.usage());
        }
    }

    /** Asks before a change that a preview has shown, unless {@code --yes} was given. It throws unless the user agrees. */
    void confirm(String question) {
        if (!yes && !(console().interactive() && console().confirms(question))) {
            throw new CtlException(CtlException.USAGE, "Nothing was changed. Use --yes to proceed without a question.");
        }
    }

    /** The API's path for an operation on a queue's keys. */
    String keysPath(String queue, String operation) {
        return ManagementClient.path("queues", vhost, queue, "keys") + "/" + operation;
    }

    /** This skip as a command that names its message, so that it is safe to repeat. */
    String skipCommand(List<String> arguments, String sequence) {
        NextCommand skip = new NextCommand(onThisBroker("queues skip"), vhost, arguments.toArray(String[]::new));
        if (tenant != null) {
            skip.with("--tenant", tenant);
        }
        return (hex ? skip.with("--hex") : skip).with("--sequence", sequence).toString();
    }

    /** The given options that override a tenant's rules, with their values. */
    Map<String, String> tenantRules() {
        Map<String, String> given = new TreeMap<>();
        given.compute("--weight", (option, none) -> weight);
        given.compute("--rate", (option, none) -> rate);
        given.compute("--max-unacked", (option, none) -> maxUnacked);
        given.compute("--max-length", (option, none) -> maxLength);
        return given;
    }

    /** Converts a tenant from the command line to its name. */
    String tenantName(String text) {
        requireHex(text, "a tenant");
        return TenantNames.of(hex ? HexFormat.of().parseHex(text) : text.getBytes(UTF_8));
    }

    /** Converts a tenant from the command line to the API's form. */
    ObjectNode tenantField(String text) {
        return JsonNodeFactory.instance.objectNode().put("tenant", tenantName(text));
    }

    private void requireHex(String text, String what) {
        if (hex && (text.length() % 2 != 0 || !text.chars().allMatch(HexFormat::isHexDigit))) {
            throw CtlException.usage("with --hex, " + what + " is pairs of hexadecimal digits, not '" + text + "'");
        }
    }

    /** Converts a key from the command line to query parameters. */
    String keyQuery(String text) {
        return keyField(text)
                .propertyStream()
                .map(field -> field.getKey() + "="
                        + ManagementClient.encoded(field.getValue().asText()))
                .collect(Collectors.joining("&"));
    }

    /** Converts a key from the command line to the API's form. */
    ObjectNode keyField(String text) {
        requireHex(text, "a key");
        ObjectNode fields = JsonNodeFactory.instance.objectNode().put(hex ? "hex" : "key", text);
        return tenant == null ? fields : fields.put("tenant", tenant);
    }
}
