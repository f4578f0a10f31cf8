package io.jumpmq.cli.uniformity;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What separates the columns of a table. */
enum Delimiter {
    tab('\t'),
    semicolon(';'),
    comma(','),
    pipe('|'),
    /**
     * Columns that are aligned with two or more spaces. Or else two columns, as {@code uniq -c} and awk print them: a
     * number before or after a text that may contain spaces.
     */
    space(' ');

    private static final Pattern NUMBER_FIRST = Pattern.compile(" *+(\\d++) (.*)", Pattern.DOTALL);
    private static final Pattern UNIQ = Pattern.compile(" ++\\d++ [^ ].*", Pattern.DOTALL);
    private static final Pattern NUMBER_LAST = Pattern.compile(".* \\d++", Pattern.DOTALL);
    private static final Pattern GAP = Pattern.compile(" {2,}+");

    @SuppressWarnings("ImmutableEnumChecker") // Only the constructor changes it.
    private final CsvReader.CsvReaderBuilder csv;

    Delimiter(char character) {
        csv = CsvReader.builder()
                .fieldSeparator(character)
                .trimWhitespacesAroundQuotes(true)
                .allowUnclosedQuote(false);
    }

    /**
     * The cells of a row, unquoted as in RFC 4180; null if a quote is open or misplaced. In aligned columns, quotes
     * are ordinary characters, and the padding is no part of a cell.
     */
    @Nullable List<String> split(String row) {
        if (this == space) {
            return splitAtSpaces(row);
        }
        String piped = this == pipe ? row.replace('│', '|') : "";
        return piped.contains(" | ") || (piped.startsWith("| ") && piped.endsWith(" |"))
                ? Stream.of(piped.split("\\|", -1)).map(String::trim).toList()
                : splitUnquoting(row);
    }

    private static List<String> splitAtSpaces(String row) {
        String text = row.trim();
        List<String> aligned = List.of(GAP.split(text, -1));
        if (aligned.size() > 1
                && !UNIQ.matcher(row).matches()
                && (aligned.stream().anyMatch(TableShape::isNumber)
                        || !NUMBER_LAST.matcher(text).matches())) {
            return aligned;
        }
        Matcher matcher = NUMBER_FIRST.matcher(row);
        int last = text.lastIndexOf(' ');
        return matcher.matches()
                ? List.of(matcher.group(1), matcher.group(2))
                : last < 0 ? List.of(text) : List.of(text.substring(0, last).trim(), text.substring(last + 1));
    }

    private @Nullable List<String> splitUnquoting(String row) {
        try {
            return row.isEmpty() ? List.of("") : csv.ofSingleCsvRecord(row).getFields();
        } catch (CsvParseException e) {
            return null;
        }
    }
}
