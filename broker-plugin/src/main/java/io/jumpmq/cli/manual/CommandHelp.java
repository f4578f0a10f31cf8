package io.jumpmq.cli.manual;

import io.jumpmq.cli.ctl.VerbCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The help of one command as plain text, independent of the output format and the terminal.
 *
 * @param name the full name, such as {@code jumpmq ring show}
 * @param synopsis what follows the name on a command line
 * @param summary the first line of the description
 * @param description the whole description
 * @param tables the arguments, options, verbs, subcommands and exit codes, without empty tables
 * @param footer the text that ends the help; indented lines are examples
 */
public record CommandHelp(
        String name,
        String synopsis,
        String summary,
        String description,
        List<Table> tables,
        List<String> footer,
        List<CommandHelp> subcommands) {

    /** A titled list of definitions. */
    public record Table(String title, List<Row> rows) {}

    /** A term as the user types or sees it, and its meaning. */
    public record Row(String term, String meaning) {}

    /** Reads the help of a command and of its subcommands. */
    public static CommandHelp of(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        List<CommandHelp> subcommands = command.getSubcommands().values().stream()
                .distinct()
                .filter(subcommand ->
                        !subcommand.getCommandSpec().usageMessage().hidden())
                .map(CommandHelp::of)
                .toList();
        List<String> description = lines(spec.usageMessage().description());
        List<Table> tables = List.of(
                new Table("Arguments", arguments(spec)),
                new Table("Options", options(spec)),
                new Table("Verbs", rows(spec.userObject() instanceof VerbCommand verbs ? verbs.verbs() : Map.of())),
                new Table(
                        "Commands",
                        subcommands.stream()
                                .map(subcommand -> new Row(subcommand.name, subcommand.summary))
                                .toList()),
                new Table("Exit codes", rows(spec.usageMessage().exitCodeList())));
        return new CommandHelp(
                spec.qualifiedName(),
                synopsis(spec),
                description.isEmpty() ? "" : description.get(0),
                String.join(" ", description),
                tables.stream().filter(table -> !table.rows.isEmpty()).toList(),
                lines(spec.usageMessage().footer()),
                subcommands);
    }

    /** This command and all commands below it, depth first. */
    Stream<CommandHelp> withDescendants() {
        return Stream.concat(Stream.of(this), subcommands.stream().flatMap(CommandHelp::withDescendants));
    }

    private static String synopsis(CommandSpec spec) {
        List<String> words = new ArrayList<>(List.of("[OPTIONS]"));
        spec.options().stream()
                .filter(option -> option.required() && option.group() == null)
                .forEach(option -> words.add(option.longestName() + " " + option.paramLabel()));
        Help.IParamLabelRenderer labels =
                new Help(spec, Help.defaultColorScheme(Help.Ansi.OFF)).parameterLabelRenderer();
        spec.positionalParameters()
                .forEach(argument -> words.add(labels.renderParameterLabel(argument, Help.Ansi.OFF, List.of())
                        .plainString()));
        if (!spec.subcommands().isEmpty()) {
            words.add(spec.usageMessage().synopsisSubcommandLabel());
        }
        return String.join(" ", words);
    }

    private static List<Row> arguments(CommandSpec spec) {
        return spec.positionalParameters().stream()
                .filter(argument -> !argument.hidden())
                .map(argument -> row(argument.paramLabel(), argument))
                .toList();
    }

    /**
     * The rows of a command's options. They are sorted, because reflection does not define an order. Only the root
     * lists --help and --version.
     */
    private static List<Row> options(CommandSpec spec) {
        return spec.options().stream()
                .filter(option -> !option.hidden())
                .filter(option -> spec.parent() == null || !(option.usageHelp() || option.versionHelp()))
                .sorted(Comparator.comparing(OptionSpec::longestName))
                .map(option -> row(
                        String.join(", ", option.names()) + (option.arity().max() > 0 ? " " + option.paramLabel() : ""),
                        option))
                .toList();
    }

    private static Row row(String term, ArgSpec argument) {
        return new Row(term, String.join(" ", argument.description()));
    }

    private static List<Row> rows(Map<String, String> meanings) {
        return meanings.entrySet().stream()
                .map(entry -> new Row(entry.getKey(), entry.getValue()))
                .toList();
    }

    /**
     * Formats a command's help texts as lines. picocli leaves them as format strings, whereas an argument's texts are
     * already formatted.
     */
    private static List<String> lines(String[] texts) {
        return Stream.of(texts)
                .flatMap(text -> String.format(Locale.ROOT, text).lines())
                .filter(line -> !line.isBlank())
                .toList();
    }
}
