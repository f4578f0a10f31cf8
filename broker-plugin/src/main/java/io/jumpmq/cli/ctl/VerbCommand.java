package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.OutputOptions;
import io.jumpmq.cli.common.OutputOptions.Style;
import io.jumpmq.cli.common.Polling;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.text.Suggestion;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * A command in the style of RabbitMQ's tools: a verb with arguments, and the options, formats and exit codes that they
 * share.
 */
@Command(
        mixinStandardHelpOptions = true,
        exitCodeOnInvalidInput = CtlException.USAGE,
        exitCodeListHeading = "%nExit codes, as in rabbitmqctl:%n",
        exitCodeList = {
            "0:success",
            "64:invalid usage",
            "65:the object was not found, or the data is invalid",
            "67:no such user",
            "69:the broker is unreachable or refused the request",
            "70:the object already exists, or the verb is unsupported",
            "75:timeout, or the outcome of a change is unknown"
        })
@SuppressWarnings("UnusedVariable") // Scripts pass options that have no effect here but must be accepted.
public abstract class VerbCommand implements Callable<Integer> {
    private static final long POLL_MILLIS = 200;

    /**
     * The values of an API response's {@code error} field that give the exit code for invalid data. Otherwise only a
     * 404 gives that code, and these errors have other statuses in order to match RabbitMQ.
     */
    private static final Set<String> INVALID_DATA = Set.of("unknown_node", "invalid_pattern");

    /**
     * The verbs that health checks and shutdown hooks use. They prefer to authenticate with the secret that a node on
     * this machine keeps in a file ({@code LocalLogin}), so that they work whichever users exist.
     */
    private static final Pattern NEEDS_NO_USER = Pattern.compile(
            "(check|await)_.*|ping|status|cluster_status|node_health_check|alarms|listeners|drain|revive");

    /**
     * The verbs that only read. Every other verb counts as a change, so that a new verb is treated with care by default:
     * it refuses a foreign {@code --node}, and it is never suggested for a misspelt word.
     */
    private static final Pattern ONLY_READS = Pattern.compile("(list|check|await)_.*|(.*_)?status|alarms"
            + "|authenticate_user|consistent_hash_exchange_ring_state|environment|export_definitions|hash_password"
            + "|listeners|memory_breakdown|node_health_check|peek|ping|report|running|(server_)?version|stuck|tenants");

    /** The verbs that change metadata. Some read it first, and must not decide from a node that is behind. */
    private static final Pattern CHANGES_METADATA = Pattern.compile("(add|change|clear|delete|set|trace|update)_.*");

    private static final String VERB_SECTION = "verb";

    private final Console console;
    private final String command;
    private final PositionalParamSpec verbParameter;
    private final PositionalParamSpec argumentsParameter;
    private Map<String, CommandLine> subcommands = Map.of();
    private List<OptionSpec> options = List.of();

    @Mixin
    private final Connect connect = new Connect();

    private @Nullable ManagementClient client;

    @Option(
            names = {"-p", "--vhost"},
            paramLabel = "VHOST",
            description = "The virtual host. Default: /.")
    String vhost = "/";

    @Mixin
    private final OutputOptions output = new OutputOptions();

    private Style style = Style.table;

    @Option(
            names = {"-t", "--timeout"},
            paramLabel = "SECONDS",
            description = "How long a verb waits for its result. Default: 300.")
    long timeoutSeconds = 300;

    @Mixin
    private final NodeOption node = new NodeOption();

    @Option(
            names = {"-l", "--longnames"},
            description = "Accepted for compatibility and ignored.")
    private boolean longNames;

    /** A verb with its arguments, ready to run. */
    interface Task {
        void run() throws InterruptedException;
    }

    VerbCommand(Console console, String name, Set<String> names) {
        this.console = console;
        this.command = "jumpmq " + name;
        this.verbParameter = PositionalParamSpec.builder()
                .index("0")
                .arity("0..1")
                .type(String.class)
                .paramLabel("VERB")
                .completionCandidates(names)
                .preprocessor((rest, spec, parameter, info) -> beginVerb(rest.peek(), spec))
                .description("The verb to run.")
                .build();
        this.argumentsParameter = PositionalParamSpec.builder()
                .index("1..*")
                .arity("0..1")
                .type(List.class)
                .auxiliaryTypes(String.class)
                .paramLabel("ARGUMENT")
                .description("The verb's arguments; see '" + command + " help'.")
                .build();
    }

    @Spec
    final void addParameters(CommandSpec spec) {
        spec.addPositional(verbParameter).addPositional(argumentsParameter);
        options = spec.options();
    }

    /** Adapts the parser to the verb that it has just read. */
    private boolean beginVerb(String verb, CommandSpec spec) {
        // After a verb, a word such as 'set' is an argument, for example a queue's name.
        subcommands = new LinkedHashMap<>(spec.subcommands());
        subcommands.keySet().forEach(spec::removeSubcommand);
        Optional<String> help = new VerbHelp(command, verbs()).of(verb, options);
        if (help.isPresent()) {
            spec.usageMessage()
                    .sectionKeys(List.of(VERB_SECTION))
                    .sectionMap(Map.of(VERB_SECTION, unused -> help.get()));
        } else if (!verb.equals("help")) {
            // The error must name the verb, and not one of the options that it has in RabbitMQ.
            spec.parser().unmatchedOptionsArePositionalParams(true);
        }
        return false;
    }

    /** Whether a verb of {@code ctl} or {@code queues} leaves the broker as it is. */
    public static boolean onlyReads(String verb) {
        return ONLY_READS.matcher(verb).matches();
    }

    /** The usage of each supported verb, in alphabetical order, with a sentence that describes it. */
    public abstract Map<String, String> verbs();

    /** The error for a word that is not one of the {@link #verbs}. */
    abstract CtlException unknown(String name);

    /** Finds a verb and checks the number of its arguments. */
    abstract Task task(String name, List<String> arguments);

    @Override
    public final Integer call() throws InterruptedException {
        try {
            String verb = verbParameter.getValue();
            List<String> arguments = Objects.requireNonNullElse(argumentsParameter.getValue(), List.of());
            if (verb == null || verb.equals("help")) {
                console.print(help(arguments));
                return verb == null ? CtlException.USAGE : 0;
            }
            Task task = task(verb, arguments);
            style = chosenStyle();
            if (NEEDS_NO_USER.matcher(verb).matches()) {
                connect.preferLocalLogin();
            }
            if (onlyReads(verb)) {
                node.checkBeforeReading(this::client);
            } else {
                node.checkBeforeChange(client(), isGiven("--uri"), System.getenv());
            }
            if (CHANGES_METADATA.matcher(verb).matches()) {
                client().beforeChange();
            }
            task.run();
            return 0;
        } catch (CtlException e) {
            console.printError(String.valueOf(e.getMessage()));
            return e.code();
        } catch (ManagementException e) {
            console.printError("Error:\n"
                    + (e.isNotFound() && !hasVhost() ? "Virtual host '" + vhost + "' does not exist" : e.getMessage()));
            if (e.isOutcomeUnknown()) {
                return CtlException.TIMEOUT;
            }
            boolean isInvalid = e.status() == 404
                    || INVALID_DATA.contains(e.document().path("error").asText());
            return isInvalid ? CtlException.DATA : CtlException.UNAVAILABLE;
        } catch (IllegalArgumentException e) {
            console.printError("Error (argument validation): " + e.getMessage());
            return CtlException.USAGE;
        }
    }

    private String help(List<String> arguments) {
        VerbHelp help = new VerbHelp(command, verbs());
        if (arguments.isEmpty()) {
            return help.ofAll(subcommands.keySet());
        }
        String name = arguments.get(0);
        return help.of(name, options)
                .or(() -> Optional.ofNullable(subcommands.get(name)).map(found -> found.getUsageMessage(Ansi.OFF)))
                .orElseThrow(() -> unknown(name));
    }

    /** The error for an unknown verb. {@code elsewhere} has the commands for words that users try here by mistake. */
    CtlException notFound(String name, Set<String> names, Map<String, String> elsewhere) {
        return new CtlException(
                CtlException.USAGE,
                "Command '" + name + "' not found"
                        + Suggestion.of(name, names, elsewhere, word -> onlyReads(word) || elsewhere.containsKey(word))
                        + " ('" + command + " help' lists the verbs)");
    }

    /** Whether the command line has this option. */
    boolean isGiven(String name) {
        return options.stream()
                .anyMatch(option -> option.longestName().equals(name)
                        && !option.originalStringValues().isEmpty());
    }

    static void requireArguments(List<String> arguments, String usage, int min, int max) {
        if (arguments.size() < min) {
            throw CtlException.usage("not enough arguments. Usage: " + usage);
        } else if (arguments.size() > max) {
            throw CtlException.usage("too many arguments. Usage: " + usage);
        }
    }

    private boolean hasVhost() {
        try {
            client().get(ManagementClient.path("vhosts", vhost));
            return true;
        } catch (ManagementException e) {
            return !e.isNotFound();
        }
    }

    /** The style that applies without a format option. */
    Style defaultStyle() {
        return Style.table;
    }

    private Style chosenStyle() {
        try {
            return output.style(defaultStyle());
        } catch (UsageException e) {
            throw CtlException.usage(String.valueOf(e.getMessage()));
        }
    }

    /** Appends the options by which this command reaches its broker to the first words of another one. */
    String onThisBroker(String words) {
        return connect.quotedOptions().stream().reduce(words, (line, option) -> line + " " + option);
    }

    Console console() {
        return console;
    }

    ManagementClient client() {
        if (client == null) {
            client = connect.client();
        }
        return client;
    }

    void deleteIfThere(String path) {
        ifThere(() -> client().delete(path));
    }

    /** Runs a request, and ignores the error if its object does not exist. */
    void ifThere(Runnable request) {
        try {
            request.run();
        } catch (ManagementException e) {
            if (!e.isNotFound()) {
                throw e;
            }
        }
    }

    /**
     * Repeats a request while the broker is unreachable or answers 503, as a failing health check does, for at most
     * --timeout.
     */
    void await(Runnable request) throws InterruptedException {
        Polling polling = polling();
        while (true) {
            try {
                request.run();
                return;
            } catch (ManagementException e) {
                if (!e.isOutage()) {
                    throw e;
                } else if (polling.hasTimedOut()) {
                    throw new CtlException(CtlException.TIMEOUT, "Error:\n" + e.getMessage());
                }
            }
            polling.pause();
        }
    }

    /** Begins a wait of at most --timeout. */
    Polling polling() {
        return new Polling(POLL_MILLIS, timeoutSeconds);
    }

    boolean asJson() {
        return style == Style.json;
    }

    /** Prints a line before the verb's work, unless the output is meant for programs. */
    void banner(String text) {
        if (output.hasBanners() && style != Style.json && style != Style.csv) {
            console.print(text + "\n");
        }
    }

    /** Prints an explanation on standard error, where it does not disturb a script, unless banners are omitted. */
    void note(String text) {
        if (output.hasBanners()) {
            console.printError(text);
        }
    }

    /** Prints the verb's result message, unless the output is silenced. */
    void say(String text) {
        if (!output.isSilent()) {
            console.print(text + "\n");
        }
    }

    void print(Rows rows) {
        console.print(rows.in(style, output.hasHeaders()));
    }

    /** Prints the document if JSON was requested, and otherwise the text. */
    void print(JsonNode document, String text) {
        console.print(asJson() ? document + "\n" : text);
    }

    String line(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
