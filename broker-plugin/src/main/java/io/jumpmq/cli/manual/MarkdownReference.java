package io.jumpmq.cli.manual;

import io.jumpmq.cli.manual.CommandHelp.Row;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Renders the help of all commands as one Markdown page, with links in place of the text that commands share. */
public final class MarkdownReference {
    private static final String HEADER = """
            # Command reference

            **This page is generated** from the help of the commands, so do not edit it. To update it, run
            `java -cp broker-plugin/target/jumpmq.jar io.jumpmq.app.Manuals DIR` and copy `DIR/cli-reference.md` to `docs/reference/`.

            Every command accepts `--help`. [Installation](../start/install.md) explains credentials and the input and output formats.
            """;
    private static final Pattern MARKUP = Pattern.compile("[\\\\`*<|\\[~]");
    private static final Pattern OPTION_VALUE = Pattern.compile(" [^- ]\\S*$");

    /** An option that at least this many commands have is explained at the top of the page. */
    private static final int SHARED_BY = 10;

    /** A command that has at least this many options of an earlier command links to that command. */
    private static final int WORTH_A_LINK = 2;

    private final StringBuilder page = new StringBuilder(HEADER);
    private final List<Row> shared;
    private final List<Explained> explained = new ArrayList<>();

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
                .flatMap(command -> command.tables().stream())
                .filter(table -> table.title().equals(CommandHelp.OPTIONS))
                .flatMap(table -> table.rows().stream())
                .toList();
        List<Row> shared = options.stream()
                .distinct()
                .filter(option -> Collections.frequency(options, option) >= SHARED_BY)
                .toList();
        return new MarkdownReference(shared).render(root);
    }

    private String render(CommandHelp root) {
        page.append("\n## Shared options\n").append(table(CommandHelp.OPTIONS, shared));
        root.withDescendants().forEachOrdered(this::addSection);
        return page.toString();
    }

    private void addSection(CommandHelp command) {
        boolean nested = command.name().split(" ", -1).length > 2;
        page.append((nested ? "\n### " : "\n## ") + command.name() + "\n\n");
        page.append(text(command.description()) + "\n\n    " + command.name() + " " + command.synopsis() + "\n");
        for (CommandHelp.Table table : command.tables()) {
            switch (table.title()) {
                case CommandHelp.OPTIONS -> addOptions(command.name(), table.rows());
                case CommandHelp.COMMANDS -> page.append(subcommands(command));
                default -> page.append(table(table.title(), table.rows()));
            }
        }
        for (String line : command.footer()) {
            page.append("\n" + (line.startsWith(" ") ? "    " + line.strip() : text(line)) + "\n");
        }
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
                .append(names("Options as for " + link(earlier.command(), earlier.command()), earlier.options()))
                .append(names(
                        "[Shared options](#shared-options)",
                        options.stream().filter(shared::contains).toList()));
    }

    /** Only links, because each subcommand's section begins with its summary. */
    private static String subcommands(CommandHelp command) {
        return command.subcommands().stream()
                .map(subcommand ->
                        link(subcommand.name().substring(command.name().length() + 1), subcommand.name()))
                .collect(Collectors.joining(", ", "\nCommands: ", ".\n"));
    }

    private static String link(String label, String command) {
        return "[`" + label + "`](#" + command.replace(' ', '-') + ")";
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
        return MARKUP.matcher(plain).replaceAll("\\\\$0");
    }
}
