package io.jumpmq.cli.common;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/**
 * The format options of {@code ctl} and {@code queues}: {@code --format} as in JumpMQ's commands, and those of
 * RabbitMQ's tools.
 */
public final class OutputOptions {
    /** How a command prints its rows. */
    public enum Style {
        /** Aligned, for people. */
        text,
        /** Separated by tabs, as RabbitMQ's tools print them. */
        table,
        json,
        csv,
        pretty_table
    }

    private static final List<String> NAMES = List.of("--format", "--formatter");

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "Output format: text (aligned), table (separated by tabs), json, csv or pretty_table."
                    + " For 'ctl', the default is 'table'."
                    + " For 'queues', the default is 'text', but 'table' if you pipe a verb's output.")
    private String format = "text";

    @Option(names = "--formatter", paramLabel = "FORMAT", description = "The same as --format.")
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

    /**
     * The style that the user chose, or else the default.
     *
     * @throws UsageException if the options name an unknown style, or two different ones
     */
    public Style style(Style byDefault) {
        ParseResult parsed = Objects.requireNonNull(command).commandLine().getParseResult();
        List<Style> chosen = NAMES.stream()
                .filter(parsed::hasMatchedOption)
                .map(this::styleOf)
                .distinct()
                .toList();
        if (chosen.size() > 1) {
            throw new UsageException("--format and --formatter name different formats");
        }
        return chosen.isEmpty() ? byDefault : chosen.get(0);
    }

    private Style styleOf(String option) {
        String name = option.equals("--format") ? format : formatter;
        try {
            return name.equals("erlang") || name.equals("string") ? Style.table : Style.valueOf(name);
        } catch (IllegalArgumentException e) {
            throw new UsageException(option + " must be text, table, json, csv or pretty_table, not '" + name + "'");
        }
    }

    public boolean isSilent() {
        return silent;
    }

    public boolean hasBanners() {
        return !quiet && !silent;
    }

    public boolean hasHeaders() {
        return !silent && !noTableHeaders;
    }
}
