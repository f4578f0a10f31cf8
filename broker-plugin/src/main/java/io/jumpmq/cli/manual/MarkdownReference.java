package io.jumpmq.cli.manual;

import io.jumpmq.cli.manual.CommandHelp.Row;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Renders the help of all commands as one Markdown page, with links in place of the text that commands share. */
public final class MarkdownReference {
    private static final String HEADER = """
            # Command reference

            **This page is generated** from the help of the commands, so do not edit it. To update it, run
            `java -cp broker-plugin/target/jumpmq.jar io.jumpmq.app.Manuals DIR` and copy `DIR/cli-reference.md` to `docs/reference/`.

            Every command accepts `--help`. [Installation](../start/install.md) explains credentials and the input and output formats.
            The [glossary](glossary.md) explains terms such as *bucket* and *tenant*.
            """;

    /** Matches a quoted name (group 1), an option, argument or variable (2), a page (3), or a character to escape. */
    private static final Pattern MARKUP = Pattern.compile("(?<![\\w'])'([^' ][^']*)'(?!\\w)"
            + "|(?<![\\w-])((?:--|x-|JUMPMQ_)\\w[\\w=-]*)"
            + "|docs/([\\w/-]+\\.md)"
            + "|[\\\\`*<|\\[~]");

    private static final Pattern OPTION_VALUE = Pattern.compile(" [^- ]\\S*$");

    /** An option that at least this many commands have is explained at the top of the page. */
    private static final int SHARED_BY = 10;

    /** A command that has at least this many options of an earlier command links to that command. */
    private static final int WORTH_A_LINK = 2;

    private final StringBuilder page = new StringBuilder(HEADER);
    private final List<Row> shared;
    private final List<Explained> explained = new ArrayList<>();

    /** The first command that has each table of exit codes. */
    private final Map<List<Row>, String> exitCodes = new HashMap<>();

    /** Options whose meanings stand in the section of a command. */
    private record Explained(String command, List<Row> options) {
        Explained among(List<Row> wanted) {
            return new Explained(
                    command, wanted.stream().filter(options::contains).toList());
        }
    }

    private MarkdownReference(List<Row> shared) {
        this.shared = shared;
    }

    public static String of(CommandHelp root) {
        List<Row> options = root.withDescendants()
                .flatMap(command -> options(command).stream())
                .toList();
        List<Row> shared = options.stream()
                .distinct()
                .filter(option -> Collections.frequency(options, option) >= SHARED_BY)
                .toList();
        return new MarkdownReference(shared).render(root);
    }

    private String render(CommandHelp root) {
        page.append("\n## Shared options\n").append(table(CommandHelp.OPTIONS, shared));
        addSection(root, List.of());
        return page.toString();
    }

    /** Adds the sections of a command and its subcommands. {@code inherited} are the options that its parent has explained. */
    private void addSection(CommandHelp command, List<Row> inherited) {
        boolean nested = command.name().split(" ", -1).length > 2;
        page.append((nested ? "\n### " : "\n## ") + command.name() + "\n\n");
        page.append(text(command.description()) + "\n\n    " + command.name() + " " + command.synopsis() + "\n");
        List<Row> options = options(command);
        boolean passesOptionsOn = !options.isEmpty()
                && !command.subcommands().isEmpty()
                && command.subcommands().stream()
                        .allMatch(subcommand -> options(subcommand).containsAll(options));
        for (CommandHelp.Table table : command.tables()) {
            switch (table.title()) {
                case CommandHelp.ARGUMENTS -> page.append(list(table.rows()));
                case CommandHelp.OPTIONS ->
                    addOptions(
                            command.name(),
                            options.stream()
                                    .filter(option -> !inherited.contains(option))
                                    .toList());
                case CommandHelp.COMMANDS -> page.append(subcommands(command, passesOptionsOn));
                case CommandHelp.EXIT_CODES -> addExitCodes(command.name(), table.rows());
                default -> page.append(table(table.title(), table.rows()));
            }
        }
        for (String line : command.footer()) {
            page.append("\n" + (line.startsWith(" ") ? "    " + line.strip() : text(line)) + "\n");
        }
        command.subcommands().forEach(subcommand -> addSection(subcommand, passesOptionsOn ? options : List.of()));
    }

    private static List<Row> options(CommandHelp command) {
        return command.tables().stream()
                .filter(table -> table.title().equals(CommandHelp.OPTIONS))
                .flatMap(table -> table.rows().stream())
                .toList();
    }

    private void addExitCodes(String command, List<Row> codes) {
        String earlier = exitCodes.putIfAbsent(codes, command);
        page.append(
                earlier == null
                        ? table(CommandHelp.EXIT_CODES, codes)
                        : "\n`" + command + "` has the same exit codes as " + link(earlier, earlier) + ".\n");
    }

    private void addOptions(String command, List<Row> options) {
        Explained earlier = explained.stream()
                .map(section -> section.among(options))
                .filter(section -> section.options().size() >= WORTH_A_LINK)
                .max(Comparator.comparingInt(section -> section.options().size()))
                .orElseGet(() -> new Explained(command, List.of()));
        List<Row> own = options.stream()
                .filter(option -> !shared.contains(option) && !earlier.options().contains(option))
                .toList();
        explained.add(new Explained(command, own));
        page.append(table(CommandHelp.OPTIONS, own))
                .append(names(
                        "Options described under " + link(earlier.command(), earlier.command()), earlier.options()))
                .append(names(
                        "[Shared options](#shared-options)",
                        options.stream().filter(shared::contains).toList()));
    }

    /** Only links, because each subcommand's section begins with its summary. */
    private static String subcommands(CommandHelp command, boolean passesOptionsOn) {
        return command.subcommands().stream()
                .map(subcommand ->
                        link(subcommand.name().substring(command.name().length() + 1), subcommand.name()))
                .collect(Collectors.joining(
                        ", ",
                        "\nCommands: ",
                        passesOptionsOn ? ". Each of these commands accepts the options above.\n" : ".\n"));
    }

    private static String link(String label, String command) {
        return "[`" + label + "`](#" + command.replace(' ', '-') + ")";
    }

    private static String list(List<Row> rows) {
        return rows.stream()
                .map(row -> "- `" + row.term() + "`: " + text(row.meaning()) + "\n")
                .collect(Collectors.joining("", "\n", ""));
    }

    private static String table(String title, List<Row> rows) {
        if (rows.isEmpty()) {
            return "";
        }
        return rows.stream()
                .map(row -> "| `" + row.term().replace("|", "\\|") + "` | " + text(row.meaning()) + " |\n")
                .collect(Collectors.joining("", "\n| " + title + " | Meaning |\n|---|---|\n", ""));
    }

    private static String names(String introduction, List<Row> options) {
        if (options.isEmpty()) {
            return "";
        }
        return options.stream()
                .map(option -> "`" + OPTION_VALUE.matcher(option.term()).replaceFirst("") + "`")
                .collect(Collectors.joining(", ", "\n" + introduction + ": ", ".\n"));
    }

    private static String text(String plain) {
        return MARKUP.matcher(plain).replaceAll(match -> Matcher.quoteReplacement(markUp(match)));
    }

    private static String markUp(MatchResult match) {
        String code = match.group(1) != null ? match.group(1) : match.group(2);
        if (code != null) {
            return "`" + code + "`";
        }
        return match.group(3) != null ? "[" + match.group() + "](../" + match.group(3) + ")" : "\\" + match.group();
    }
}
