package io.jumpmq.cli.manual;

import io.jumpmq.cli.manual.CommandHelp.Row;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Renders the help of all commands as one Markdown page. */
public final class MarkdownReference {
    private static final String HEADER = """
            # Command reference

            This page is generated from the help of the commands; do not edit it. To update it, run
            `java -cp broker-plugin/target/jumpmq.jar io.jumpmq.app.Manuals DIR` and copy `DIR/cli-reference.md` to `docs/reference/`.

            Every command accepts `--help`. [Command line](command-line.md) explains credentials and the input and output formats.
            """;
    private static final Pattern MARKUP = Pattern.compile("[\\\\`*<|\\[~]");

    /** A table row, such as an option, that at least this many commands share is explained only once. */
    private static final int SHARED_BY = 10;

    private MarkdownReference() {}

    public static String of(CommandHelp root) {
        List<Row> rows = root.withDescendants()
                .flatMap(command -> command.tables().stream())
                .flatMap(table -> table.rows().stream())
                .toList();
        List<Row> shared = rows.stream()
                .distinct()
                .filter(row -> Collections.frequency(rows, row) >= SHARED_BY)
                .toList();
        return HEADER + "\n## Shared options\n" + table("Options", shared)
                + root.withDescendants()
                        .map(command -> section(command, shared))
                        .collect(Collectors.joining());
    }

    private static String section(CommandHelp command, List<Row> shared) {
        boolean nested = command.name().split(" ", -1).length > 2;
        StringBuilder section = new StringBuilder((nested ? "\n### " : "\n## ") + command.name() + "\n\n");
        section.append(text(command.description()) + "\n\n    " + command.name() + " " + command.synopsis() + "\n");
        for (CommandHelp.Table table : command.tables()) {
            section.append(table(
                    table.title(),
                    table.rows().stream().filter(row -> !shared.contains(row)).toList()));
            section.append(
                    references(table.rows().stream().filter(shared::contains).toList()));
        }
        for (String line : command.footer()) {
            section.append("\n" + (line.startsWith(" ") ? "    " + line.strip() : text(line)) + "\n");
        }
        return section.toString();
    }

    private static String table(String title, List<Row> rows) {
        if (rows.isEmpty()) {
            return "";
        }
        return rows.stream()
                .map(row -> "| `" + row.term().replace("|", "\\|") + "` | " + text(row.meaning()) + " |\n")
                .collect(Collectors.joining("", "\n| " + title + " | Meaning |\n|---|---|\n", ""));
    }

    private static String references(List<Row> shared) {
        if (shared.isEmpty()) {
            return "";
        }
        return shared.stream()
                .map(row -> "`" + row.term() + "`")
                .collect(Collectors.joining(", ", "\n[Shared options](#shared-options): ", ".\n"));
    }

    private static String text(String plain) {
        return MARKUP.matcher(plain).replaceAll("\\\\$0");
    }
}
