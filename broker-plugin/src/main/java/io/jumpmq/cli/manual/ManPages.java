package io.jumpmq.cli.manual;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Renders help as roff: one page for the program, and one for each top-level command with its subcommands. */
public final class ManPages {
    private ManPages() {}

    /** The pages by file name. They contain no date, so that builds are reproducible. */
    public static Map<String, String> of(CommandHelp root) {
        Map<String, String> pages = new LinkedHashMap<>();
        pages.put(title(root) + ".1", page(root, List.of(), root.subcommands()));
        for (CommandHelp command : root.subcommands()) {
            List<CommandHelp> nested = command.withDescendants().skip(1).toList();
            pages.put(title(command) + ".1", page(command, nested, List.of(root)));
        }
        return pages;
    }

    private static String title(CommandHelp command) {
        return command.name().replace(' ', '-');
    }

    private static String page(CommandHelp command, List<CommandHelp> nested, List<CommandHelp> related) {
        StringBuilder page = new StringBuilder(".\\\" Generated from the help of the commands. Do not edit.\n");
        page.append(".TH " + text(upper(title(command))) + " 1 \"\" JumpMQ \"JumpMQ Manual\"\n.nh\n.ad l\n");
        page.append(".SH NAME\n" + text(title(command) + " - " + command.summary()) + "\n");
        page.append(".SH SYNOPSIS\n" + synopsis(command));
        page.append(".SH DESCRIPTION\n" + description(command));
        command.tables().forEach(table -> page.append(".SH " + upper(table.title()) + "\n" + rows(table)));
        for (CommandHelp subcommand : nested) {
            page.append(".SH " + text(upper(subcommand.name())) + "\n" + synopsis(subcommand));
            page.append(".PP\n" + description(subcommand));
            subcommand.tables().forEach(table -> page.append(".SS " + table.title() + "\n" + rows(table)));
        }
        return page
                + related.stream()
                        .map(other -> bold(title(other)) + "(1)")
                        .collect(Collectors.joining(",\n", ".SH SEE ALSO\n", "\n"));
    }

    private static String synopsis(CommandHelp command) {
        return bold(command.name()) + " " + text(command.synopsis()) + "\n";
    }

    private static String description(CommandHelp command) {
        return text(command.description()) + "\n"
                + command.footer().stream()
                        .map(line -> (line.startsWith(" ") ? ".IP\n" : ".PP\n") + text(line.strip()) + "\n")
                        .collect(Collectors.joining());
    }

    private static String rows(CommandHelp.Table table) {
        return table.rows().stream()
                .map(row -> ".TP\n" + bold(row.term()) + "\n" + text(row.meaning()) + "\n")
                .collect(Collectors.joining());
    }

    private static String upper(String text) {
        return text.toUpperCase(Locale.ROOT);
    }

    private static String bold(String text) {
        return "\\fB" + text(text) + "\\fR";
    }

    /** Escapes what roff would read as a request, or print as a character that cannot be pasted into a shell. */
    static String text(String plain) {
        String escaped = plain.codePoints().mapToObj(ManPages::character).collect(Collectors.joining());
        return escaped.startsWith(".") ? "\\&" + escaped : escaped;
    }

    private static String character(int codePoint) {
        return switch (codePoint) {
            case '\\' -> "\\e";
            case '-' -> "\\-";
            case '\'' -> "\\(aq";
            case '`' -> "\\(ga";
            case '~' -> "\\(ti";
            case '^' -> "\\(ha";
            default -> codePoint < 128 ? Character.toString(codePoint) : "\\[u%04X]".formatted(codePoint);
        };
    }
}
