package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.SettingValues;
import io.jumpmq.broker.catalog.TextValues;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.HarmQuestion;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.OutputOptions;
import io.jumpmq.cli.common.OutputOptions.Style;
import io.jumpmq.cli.common.UsageException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code jumpmq queues change}. */
@Command(
        name = "change",
        mixinStandardHelpOptions = true,
        description = {
            "Changes the arguments of a running queue, which keeps its messages, bindings and consumers.",
            "You can change any setting that a policy can set, choose where the key and the tenant come from, and make a quorum queue elastic.",
            "Shows the effect first, and asks for confirmation if the change would lose something, such as messages or a key's pause."
        })
public final class QueueChangeCommand implements Callable<Integer> {
    private static final Pattern DECIMAL = Pattern.compile("[0-9]{1,18}\\.[0-9]{1,18}");

    private final Console console;
    private final ElasticCommands.Tables tables;

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(index = "0", paramLabel = "QUEUE", description = "The queue.")
    private String name = "";

    @Parameters(index = "1..*", paramLabel = "NAME=VALUE", description = "The arguments to add or replace.")
    private List<String> pairs = List.of();

    @Option(names = "--remove", paramLabel = "NAME", description = "An argument to remove. May be repeated.")
    private List<String> removed = List.of();

    @Option(names = "--dry-run", description = "Show the effect without changing anything.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    public QueueChangeCommand(Console console, ElasticCommands.Tables tables) {
        this.console = console;
        this.tables = tables;
    }

    @Override
    public Integer call() {
        RingArguments.refuseEarlyOptions(RingArguments.given(spec));
        Map<String, @Nullable Object> arguments = arguments();
        Style style = output.style(Style.text);
        HarmQuestion<JsonNode> question = HarmQuestion.aboutLosses(
                "Change the queue anyway?",
                () -> broker.changeQueue(name, Map.of("arguments", arguments, "dry_run", true)));
        JsonNode preview = question.preview().get();
        console.print(
                switch (style) {
                    case text -> report(preview);
                    case json -> Json.pretty(preview);
                    default ->
                        tables.format(
                                List.of("name", "before", "after"),
                                preview.path("changes"),
                                style,
                                output.hasHeaders());
                });
        boolean hasLosses = !preview.path("losses").isEmpty();
        if (dryRun) {
            return ExitCodes.OK;
        } else if (hasLosses && !yes && !console.interactive()) {
            throw new UsageException(
                    preview.path("losses").path(0).asText() + " There is no terminal to confirm that; use --yes");
        } else if (hasLosses && !yes && !question.isConfirmed(console, preview)) {
            return ExitCodes.NO;
        }
        broker.changeQueue(name, Map.of("arguments", arguments, "confirm", yes || hasLosses));
        if (style == Style.text) {
            console.print("Done.\n");
        }
        return ExitCodes.OK;
    }

    /** The values by name; null removes one. */
    private Map<String, @Nullable Object> arguments() {
        Map<String, @Nullable Object> arguments = new LinkedHashMap<>();
        for (String pair : pairs) {
            int sign = pair.indexOf('=');
            if (sign < 1) {
                throw new UsageException("expected NAME=VALUE, not '" + pair + "'");
            }
            add(arguments, pair.substring(0, sign), valueOf(pair.substring(0, sign), pair.substring(sign + 1)));
        }
        removed.forEach(argument -> add(arguments, argument, null));
        if (arguments.isEmpty()) {
            throw new UsageException("no change given; add at least one NAME=VALUE or --remove NAME");
        }
        return arguments;
    }

    private static void add(Map<String, @Nullable Object> arguments, String argument, @Nullable Object value) {
        if (arguments.containsKey(argument)) {
            throw new UsageException(argument + " is given more than once");
        }
        arguments.put(argument, value);
    }

    /** A name stays text, even if it looks like a number. */
    private static Object valueOf(String argument, String text) {
        QueueSetting setting = QueueSetting.ofArgument(argument);
        if (setting != null && setting.rule().values().kind() == SettingValues.Kind.TEXT) {
            return text;
        }
        return DECIMAL.matcher(text).matches() ? Double.valueOf(text) : TextValues.parse(text);
    }

    private static String report(JsonNode preview) {
        if (preview.path("changes").isEmpty() && preview.path("settings").isEmpty()) {
            return "The queue has these arguments already.\n";
        }
        StringBuilder text = new StringBuilder();
        addDifferences(text, "Arguments:", preview.path("changes"));
        addDifferences(text, "Settings in effect:", preview.path("settings"));
        for (String field : List.of("notes", "losses")) {
            preview.path(field)
                    .forEach(sentence ->
                            text.append(RingReport.printable(sentence.asText())).append('\n'));
        }
        return text.toString();
    }

    private static void addDifferences(StringBuilder text, String title, JsonNode differences) {
        text.append(differences.isEmpty() ? "" : title + "\n");
        for (JsonNode one : differences) {
            text.append(RingReport.printable("  " + one.path("name").asText() + ": " + shown(one.path("before"))
                            + " -> " + shown(one.path("after"))))
                    .append('\n');
        }
    }

    private static String shown(JsonNode value) {
        return value.isNull() ? "none" : value.toString();
    }
}
