package io.jumpmq.cli.manual;

import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Renders the help of all commands as one Markdown page. */
public final class MarkdownReference {
    private static final String HEADER = """
            # Command reference

            This page is generated from the help of the commands; do not edit it. To update it, run
            `java -cp broker-plugin/target/jumpmq.jar io.jumpmq.app.Manuals DIR` and copy `DIR/cli-reference.md` to `docs/`.

            Every command accepts `--help`. [Command line](cli.md) explains credentials and the input and output formats.
            """;
    private static final Pattern MARKUP = Pattern.compile("[\\\\`*<|\\[~]");

    private MarkdownReference() {}

    /** The page. */
    public static String of(CommandHelp root) {
        return HEADER + root.withDescendants().map(MarkdownReference::section).collect(Collectors.joining());
    }

    private static String section(CommandHelp command) {
        boolean nested = command.name().split(" ", -1).length > 2;
        StringBuilder section = new StringBuilder((nested ? "\n### " : "\n## ") + command.name() + "\n\n");
        section.append(text(command.description()) + "\n\n    " + command.name() + " " + command.synopsis() + "\n");
        for (CommandHelp.Table table : command.tables()) {
            section.append("\n| " + table.title() + " | Meaning |\n|---|---|\n");
            for (CommandHelp.Row row : table.rows()) {
                section.append("| `" + row.term().replace("|", "\\|") + "` | " + text(row.meaning()) + " |\n");
            }
        }
        for (String line : command.footer()) {
            section.append("\n" + (line.startsWith(" ") ? "    " + line.strip() : text(line)) + "\n");
        }
        return section.toString();
    }

    private static String text(String plain) {
        return MARKUP.matcher(plain).replaceAll("\\\\$0");
    }
}
