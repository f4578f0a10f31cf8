package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.Console;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.text.Suggestion;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ctl VERB …}: what scripts do with rabbitmqctl and rabbitmq-diagnostics. */
@Command(
        name = "ctl",
        description = {
            "Runs the verbs of rabbitmqctl, rabbitmq-diagnostics and rabbitmq-upgrade.",
            "Columns, formats and exit codes follow RabbitMQ's. 'jumpmq ctl help' lists the verbs."
        },
        mixinStandardHelpOptions = true,
        exitCodeOnInvalidInput = CtlException.USAGE,
        exitCodeListHeading = "%nExit codes, as in rabbitmqctl:%n",
        exitCodeList = {
            "0:success",
            "64:invalid usage",
            "65:not found, or invalid data",
            "67:no such user",
            "69:the broker is unreachable or refused the request",
            "70:already exists, or unsupported verb",
            "75:timeout"
        })
@SuppressWarnings("UnusedVariable") // Options that scripts give and that mean nothing here have to be taken.
public final class CtlCommand implements Callable<Integer> {
    private static final long POLL_MILLIS = 200;

    private final Console console;

    @Parameters(
            index = "0",
            paramLabel = "VERB",
            arity = "0..1",
            completionCandidates = Names.class,
            description = "The verb to run.")
    private @Nullable String verb;

    @Parameters(index = "1..*", paramLabel = "ARGUMENT", description = "The verb's arguments; see 'jumpmq ctl help'.")
    private List<String> arguments = List.of();

    @Mixin
    private final Connect connect = new Connect();

    private @Nullable ManagementClient client;

    @Option(
            names = {"-p", "--vhost"},
            paramLabel = "VHOST",
            description = "The virtual host. Default: /.")
    String vhost = "/";

    @Option(
            names = "--formatter",
            paramLabel = "FORMAT",
            description = "Output format: table (default), json, csv or pretty_table.")
    private String formatter = "table";

    @Option(
            names = {"-q", "--quiet"},
            description = "Omit banners.")
    private boolean quiet;

    @Option(
            names = {"-s", "--silent"},
            description = "Omit banners and header rows.")
    private boolean silent;

    @Option(names = "--no-table-headers", description = "Omit header rows.")
    private boolean noTableHeaders;

    @Option(
            names = {"-t", "--timeout"},
            paramLabel = "SECONDS",
            description = "How long the await verbs wait. Default: 300.")
    long timeoutSeconds = 300;

    @Option(
            names = {"-n", "--node"},
            paramLabel = "NODE",
            description =
                    "Accepted for compatibility; --uri selects the node. Naming another node of the cluster is an error.")
    private @Nullable String node;

    @Option(
            names = {"-l", "--longnames"},
            description = "Accepted for compatibility and ignored.")
    private boolean longNames;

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
            description = "The unit of --within: days, weeks (default), months or years.")
    String unit = "weeks";

    @Option(
            names = {"-e", "--if-empty"},
            description = "Delete a queue only if it is empty.")
    boolean ifEmpty;

    @Option(
            names = {"-u", "--if-unused"},
            description = "Delete a queue only if it has no consumers.")
    boolean ifUnused;

    @Option(names = "--global", description = "Apply the verb to all virtual hosts, or all users.")
    boolean global;

    @Option(names = "--user", paramLabel = "NAME", description = "The user whose limits are listed. Default: guest.")
    String user = "guest";

    @Option(names = "--limit", paramLabel = "N", description = "Close at most N connections. Default: all.")
    int limit;

    @Option(names = "--online", description = "List only queues whose node is reachable.")
    boolean online;

    @Option(names = "--offline", description = "List only queues that are down.")
    boolean offline;

    @Option(names = "--local", description = "List only queues hosted on the target node.")
    boolean local;

    /** The verbs, for completion. */
    static final class Names implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Verbs.ALL.keySet().iterator();
        }
    }

    /** The usage of each supported verb, in alphabetical order, with a sentence that describes it. */
    public static Map<String, String> verbs() {
        return Verbs.summaries();
    }

    /** The command on this console. */
    public CtlCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws InterruptedException {
        try {
            if (verb == null || verb.equals("help")) {
                console.print(Verbs.help());
                return verb == null ? CtlException.USAGE : 0;
            }
            Verb known = Verbs.ALL.get(verb);
            if (known == null) {
                throw new CtlException(
                        CtlException.USAGE,
                        "Command '" + verb + "' not found" + Suggestion.of(verb, Verbs.ALL.keySet())
                                + " ('jumpmq ctl help' lists the verbs)");
            }
            requireFormatter();
            known.requireArguments(arguments);
            requireNoOtherNode();
            known.action().run(this, arguments);
            return 0;
        } catch (CtlException e) {
            error(String.valueOf(e.getMessage()));
            return e.code();
        } catch (ManagementException e) {
            error("Error:\n"
                    + (e.isNotFound() && !hasVhost() ? "Virtual host '" + vhost + "' does not exist" : e.getMessage()));
            return e.status() == 404 ? CtlException.DATA : CtlException.UNAVAILABLE;
        } catch (IllegalArgumentException e) {
            error("Error (argument validation): " + e.getMessage());
            return CtlException.USAGE;
        }
    }

    /** A script for RabbitMQ must not drain or stop one node while it means another. */
    private void requireNoOtherNode() {
        if (node == null) {
            return;
        }
        JsonNode cluster;
        try {
            cluster = client().get(ManagementClient.path("cluster"));
        } catch (ManagementException e) {
            return; // The verb may wait for the broker, or start it; else it says what is wrong.
        }
        String asked = cluster.path("node").asText();
        if (!node.equals(asked)
                && cluster.path("nodes").findValuesAsText("name").contains(node)) {
            throw CtlException.usage(
                    "--uri points to node " + asked + ", not to " + node + "; set --uri to the HTTP API of " + node);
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

    private void error(String text) {
        console.flush();
        console.err().println(text);
    }

    private void requireFormatter() {
        if (!List.of("table", "json", "csv", "pretty_table", "erlang", "string").contains(formatter)) {
            throw CtlException.usage("--formatter must be table, json, csv or pretty_table, not '" + formatter + "'");
        }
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

    /** Asks for something; nothing happens if what it is about is not there. */
    void ifThere(Runnable request) {
        try {
            request.run();
        } catch (ManagementException e) {
            if (!e.isNotFound()) {
                throw e;
            }
        }
    }

    /** Asks until the broker is there and answers anything but 503, as a check does that fails; for --timeout at most. */
    void await(Runnable request) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
        while (true) {
            try {
                request.run();
                return;
            } catch (ManagementException e) {
                if (e.status() != ManagementException.NO_ANSWER && e.status() != ManagementException.STOPPED) {
                    throw e;
                } else if (System.nanoTime() - deadline > 0) {
                    throw new CtlException(CtlException.TIMEOUT, "Error:\n" + e.getMessage());
                }
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    boolean asJson() {
        return formatter.equals("json");
    }

    /** What is said before a verb does its work: to people, not to programs. */
    void banner(String text) {
        if (!quiet && !silent && !formatter.equals("json") && !formatter.equals("csv")) {
            console.print(text + "\n");
        }
    }

    /** What a verb tells people when it is done. */
    void say(String text) {
        if (!silent) {
            console.print(text + "\n");
        }
    }

    void print(Rows rows) {
        boolean headers = !silent && !noTableHeaders;
        console.print(
                switch (formatter) {
                    case "json" -> rows.json();
                    case "csv" -> rows.csv(headers);
                    case "pretty_table" -> rows.framed();
                    default -> rows.tabbed(headers);
                });
    }

    /** A document as it is, or a text for people. */
    void print(JsonNode document, String text) {
        console.print(asJson() ? document + "\n" : text);
    }

    String line(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
