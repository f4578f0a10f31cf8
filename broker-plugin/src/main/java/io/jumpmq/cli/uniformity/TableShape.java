package io.jumpmq.cli.uniformity;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the first lines of a key file look like when they are read as a table.
 *
 * @param firstLine the index of the first row, after any title
 * @param delimiter null for one column that is padded with spaces
 * @param rows the complete rows, including any header; at least one
 * @param isUnderlined whether a horizontal line follows the first row, which therefore has titles
 */
record TableShape(@Nullable Delimiter delimiter, int firstLine, List<List<String>> rows, boolean isUnderlined) {
    private static final Pattern KEY_TITLE = Pattern.compile("(?i)((routing|hash|partition)[ _.-]?)?keys?");
    private static final Pattern COUNT_TITLE =
            Pattern.compile("(?i)(.*[ _])?count( ?\\(.*\\))?|cnt|n|messages|msgs|frequency|occurrences");
    private static final Pattern NUMBER = Pattern.compile("\\s*[-+]?\\d[\\d.,' ]*([eE]\\+?\\d+)?\\s*");

    /** A horizontal line, or the number of rows, as database clients print them around a table. */
    private static final Pattern DECORATION = Pattern.compile("(?=.*[-=─]{3})[-=+|: \\u2500-\\u257F]++"
            + "|\\(\\d++ rows?( affected)?\\) *|\\d++ rows? (in set|selected).*");

    /** The line below the title of a single column. With several columns, it has gaps or crosses. */
    private static final Pattern ONE_RULE = Pattern.compile("-+ *");

    static boolean isDecoration(String line) {
        return DECORATION.matcher(line).matches();
    }

    static boolean isNumber(String cell) {
        return NUMBER.matcher(cell).matches();
    }

    /**
     * Splits the lines by the delimiter that gives most of them the same number of cells, or else treats them as one
     * column. A delimiter that finds underlined titles goes first.
     */
    static TableShape of(List<String> lines) {
        if (lines.size() > 1 && ONE_RULE.matcher(lines.get(1)).matches()) {
            return new TableShape(null, 0, List.of(List.of(lines.get(0))), true);
        }
        long filled = lines.stream()
                .filter(line -> !line.isBlank() && !isDecoration(line))
                .count();
        return Stream.of(Delimiter.values())
                .map(delimiter -> of(lines, delimiter))
                .filter(shape -> shape.width() > 1 && 2L * shape.rows.size() > filled)
                .filter(shape ->
                        shape.delimiter != Delimiter.space || shape.mayHaveCounts() || shape.hasCountsBelowTitle())
                .min(Comparator.comparingInt(shape -> shape.isUnderlined ? shape.firstLine : Integer.MAX_VALUE))
                .orElseGet(() -> of(lines, Delimiter.comma));
    }

    static TableShape of(List<String> lines, Delimiter delimiter) {
        List<List<String>> all = lines.stream()
                .map(line -> isDecoration(line)
                        ? List.<String>of()
                        : Objects.requireNonNullElse(delimiter.split(line), List.<String>of()))
                .toList();
        Map<Integer, Long> widths =
                all.stream().filter(row -> filled(row) > 0).collect(groupingBy(List::size, TreeMap::new, counting()));
        int width = widths.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(1);
        Predicate<List<String>> isRow = row -> row.size() == width && filled(row) > 0;
        long mostFilled =
                all.stream().filter(isRow).mapToLong(TableShape::filled).max().orElse(0);
        int first = IntStream.range(0, all.size())
                .filter(i -> isRow.test(all.get(i))
                        && filled(all.get(i)) >= Math.min(2, mostFilled)
                        && !lines.get(i).startsWith("#"))
                .findFirst()
                .orElse(0);
        List<List<String>> rows = all.stream().skip(first).filter(isRow).toList();
        boolean isUnderlined = width > 1 && first + 1 < lines.size() && isDecoration(lines.get(first + 1));
        return new TableShape(delimiter, first, rows.isEmpty() ? List.of(List.of("")) : rows, isUnderlined);
    }

    /** See {@link Delimiter#split}. */
    @Nullable List<String> split(String row) {
        return delimiter == null ? List.of(row.trim()) : delimiter.split(row);
    }

    /** Whether a line is no row. In a single column without an underlined title, any line may be a key. */
    boolean skips(String line) {
        return (isUnderlined || width() > 1)
                && (isDecoration(line) || ONE_RULE.matcher(line).matches());
    }

    static long filled(List<String> row) {
        return row.stream().filter(cell -> !cell.isBlank()).count();
    }

    int width() {
        return rows.get(0).size();
    }

    /** The cells of the first row. */
    List<String> titles() {
        return rows.get(0).stream().map(String::strip).toList();
    }

    /**
     * Whether the first row is a header: it is underlined, or it contains no number and has either a usual title for a key or count
     * column, or a text above a numeric column.
     */
    boolean hasHeader() {
        List<String> titles = titles();
        IntPredicate isAboveNumbers = column -> !titles.get(column).isEmpty() && numericShare(column) == 1;
        return isUnderlined
                || (titles.stream().noneMatch(TableShape::isNumber)
                        && (!keyColumns().isEmpty()
                                || !countColumns().isEmpty()
                                || columns(isAboveNumbers).findAny().isPresent()));
    }

    List<Integer> keyColumns() {
        return titled(KEY_TITLE);
    }

    List<Integer> countColumns() {
        return width() == 1 ? List.of() : titled(COUNT_TITLE);
    }

    /** The columns that have content. Spreadsheets often add empty ones. */
    List<Integer> usedColumns() {
        return columns(column -> width() == 1
                        || rows.stream().anyMatch(row -> !row.get(column).isBlank()))
                .boxed()
                .toList();
    }

    /** Whether a column has mostly numbers, and another has a different value in each row. */
    boolean mayHaveCounts() {
        return columns(column -> numericShare(column) > 0.5)
                .anyMatch(counts -> columns(keys -> keys != counts)
                        .anyMatch(keys -> rows.stream()
                                        .map(row -> row.get(keys))
                                        .distinct()
                                        .count()
                                == rows.size()));
    }

    private boolean hasCountsBelowTitle() {
        return countColumns().stream().anyMatch(column -> numericShare(column) > 0.5);
    }

    /** The share of a column's cells below the first row that are numbers. */
    private double numericShare(int column) {
        return rows.stream()
                .skip(1)
                .mapToInt(row -> isNumber(row.get(column)) ? 1 : 0)
                .average()
                .orElse(0);
    }

    private List<Integer> titled(Pattern pattern) {
        List<String> titles = titles();
        return columns(column -> pattern.matcher(titles.get(column)).matches())
                .boxed()
                .toList();
    }

    private IntStream columns(IntPredicate which) {
        return IntStream.range(0, width()).filter(which);
    }
}
