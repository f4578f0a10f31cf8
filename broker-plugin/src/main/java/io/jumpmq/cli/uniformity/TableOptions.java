package io.jumpmq.cli.uniformity;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.ring.RingReport;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Decides whether a key file is a table, and which columns to read. The options decide first, and otherwise the file's
 * first lines.
 */
final class TableOptions {
    private static final Pattern QUOTED = Pattern.compile("\".*\"", Pattern.DOTALL);

    /** A line of {@code uniq -c}. In two aligned columns of numbers, either may have the counts. */
    private static final Pattern COUNTED = Pattern.compile(" *+\\d++ (?! ++\\d++ *+$).*", Pattern.DOTALL);

    @Option(
            names = "--column",
            paramLabel = "TITLE|N",
            description = "Read the --keys file as a table, with the keys in this column. Columns are numbered from 1.")
    private @Nullable String column;

    @Option(
            names = "--count-column",
            paramLabel = "TITLE|N",
            description = "The column with each key's number of messages. Pass 'none' if there is no such column.")
    private @Nullable String countColumn;

    @Option(
            names = "--delimiter",
            paramLabel = "NAME",
            description = "What separates the columns: comma, semicolon, tab, pipe or space. Default: detected.")
    private @Nullable Delimiter delimiter;

    @Option(
            names = "--header",
            negatable = true,
            description =
                    "Read the table's first row as column titles. With --no-header, read it as data. Default: detected.")
    private @Nullable Boolean header;

    @Option(
            names = "--plain",
            description = "Read each whole line of the --keys file as a key, even if the file looks like a table.")
    private boolean plain;

    /**
     * The table's layout; null for a plain list.
     *
     * @param judgesLoad whether the command checks message counts, which would be wrong if a count column were read as
     *     part of the key
     */
    KeyTable.@Nullable Layout layout(List<String> lines, boolean judgesLoad, Console console) {
        boolean isAsked = column != null || countColumn != null || delimiter != null || header != null;
        if (plain && isAsked) {
            throw new UsageException("--plain cannot be combined with the options for a table");
        }
        List<String> filled = lines.stream().filter(line -> !line.isBlank()).toList();
        if (plain || filled.isEmpty()) {
            return null;
        }
        boolean isUniq = (delimiter == null || delimiter == Delimiter.space)
                && filled.stream().allMatch(COUNTED.asMatchPredicate())
                && filled.stream().anyMatch(line -> line.startsWith(" "));
        Delimiter known = isUniq ? Delimiter.space : delimiter;
        TableShape shape = known == null ? TableShape.of(lines) : TableShape.of(lines, known);
        boolean isQuoted = filled.size() > 1 && filled.stream().skip(1).allMatch(QUOTED.asMatchPredicate());
        if (!isAsked && !isUniq && !(shape.width() == 1 ? isQuoted || shape.isUnderlined() : shape.hasHeader())) {
            doubt(shape, filled, judgesLoad).ifPresent(console::complain);
            return null;
        }
        boolean isAboveQuotes =
                isQuoted && shape.width() == 1 && !QUOTED.matcher(filled.get(0)).matches();
        boolean hasHeader = header != null
                ? header
                : !isUniq && (shape.hasHeader() || isAboveQuotes || isTitle(column) || isTitle(countColumn));
        int counts = isUniq && countColumn == null ? 0 : countColumn(shape, hasHeader);
        KeyTable.Layout layout = new KeyTable.Layout(shape, hasHeader, keyColumn(shape, hasHeader, counts), counts);
        console.complain(describe(layout));
        return layout;
    }

    /**
     * Returns a note if a file that is read as a plain list of keys may really be a table. If the command checks message
     * counts and the file may have a column of counts, it refuses the file instead. It does not guess, because keys may
     * contain any character, including delimiters.
     */
    private static Optional<String> doubt(TableShape shape, List<String> lines, boolean judgesLoad) {
        if (shape.width() > 1) {
            String doubt =
                    "the lines may be keys, or the rows of a table without a header: pass --plain for whole lines,"
                            + " or --column N for the keys and --count-column N for their counts";
            if (judgesLoad && shape.mayHaveCounts()) {
                throw new UsageException(doubt);
            }
            return Optional.of("note: each whole line counts as a key, but " + doubt);
        } else if (judgesLoad && lines.stream().allMatch(line -> line.startsWith(" "))) {
            throw new UsageException("every line begins with a space, as from psql without --no-align: remove the"
                    + " padding, or pass --plain if it belongs to the keys");
        } else if (lines.stream().anyMatch(QUOTED.asMatchPredicate())) {
            return Optional.of(
                    "note: quotes count as a part of their key; pass --column 1 if the file is CSV, or else --plain");
        } else if (shape.hasHeader()) {
            return Optional.of("note: '" + RingReport.label(shape.titles().get(0))
                    + "' counts as a key; pass --header if it is a title, or else --plain");
        }
        return Optional.empty();
    }

    private int countColumn(TableShape shape, boolean hasHeader) {
        if (countColumn != null) {
            return countColumn.equals("none") ? KeyTable.NO_COLUMN : find("--count-column", countColumn, shape);
        }
        List<Integer> titled = hasHeader ? shape.countColumns() : List.of();
        if (titled.size() == 1) {
            return titled.get(0);
        } else if (titled.size() > 1 || (shape.usedColumns().size() == 2 && shape.mayHaveCounts())) {
            throw new UsageException(
                    "cannot tell whether the table has message counts: pass --count-column with one of "
                            + choices(shape) + ", or none");
        }
        return KeyTable.NO_COLUMN;
    }

    private int keyColumn(TableShape shape, boolean hasHeader, int counts) {
        List<Integer> candidates = column != null
                ? List.of(find("--column", column, shape))
                : hasHeader && !shape.keyColumns().isEmpty() ? shape.keyColumns() : shape.usedColumns();
        List<Integer> others =
                candidates.stream().filter(index -> index != counts).toList();
        if (others.size() != 1) {
            throw new UsageException("cannot tell which column has the keys: pass --column with one of "
                    + choices(shape) + " that does not have the counts, or --plain for whole lines");
        }
        return others.get(0);
    }

    private static boolean isTitle(@Nullable String name) {
        return name != null && !name.matches("\\d{1,9}|none");
    }

    private static int find(String option, String name, TableShape shape) {
        List<String> titles = shape.titles();
        int index = isTitle(name) || name.equals("none")
                ? IntStream.range(0, titles.size())
                        .filter(i -> titles.get(i).equalsIgnoreCase(name))
                        .findFirst()
                        .orElse(-1)
                : Integer.parseInt(name) - 1;
        if (index < 0 || index >= titles.size()) {
            throw new UsageException(option + " must be one of " + choices(shape) + ", not '" + name + "'");
        }
        return index;
    }

    private static String choices(TableShape shape) {
        List<String> titles = shape.titles();
        return shape.usedColumns().stream()
                .map(index -> (index + 1) + " ('" + RingReport.label(titles.get(index)) + "')")
                .collect(Collectors.joining(", "));
    }

    private static String describe(KeyTable.Layout layout) {
        return "note: reading a table with the keys in column " + (layout.keyColumn() + 1)
                + (layout.countColumn() == KeyTable.NO_COLUMN
                        ? ", one message in each row (see --count-column)"
                        : ", the counts in column " + (layout.countColumn() + 1))
                + (layout.hasHeader()
                        ? " and the header in line " + (layout.shape().firstLine() + 1)
                        : " and no header (see --header)")
                + "; --plain reads whole lines";
    }
}
