package io.jumpmq.cli.uniformity;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** What separates the columns of a table. */
enum Delimiter {
    tab('\t'),
    semicolon(';'),
    comma(','),
    pipe('|'),
    /** Two columns, as {@code uniq -c} and awk print them: a number before or after a text that may contain spaces. */
    space(' ');

    private static final Pattern NUMBER_FIRST = Pattern.compile(" *+(\\d++) (.*)", Pattern.DOTALL);

    private final char character;

    Delimiter(char character) {
        this.character = character;
    }

    /**
     * The cells of a row, unquoted as in RFC 4180; null if the row ends inside quotes. {@link #space} treats quotes as
     * ordinary characters, and returns at most two cells.
     */
    @Nullable List<String> split(String row) {
        if (this == space) {
            Matcher matcher = NUMBER_FIRST.matcher(row);
            int last = row.lastIndexOf(' ');
            return matcher.matches()
                    ? List.of(matcher.group(1), matcher.group(2))
                    : last < 0
                            ? List.of(row)
                            : List.of(row.substring(0, last).stripTrailing(), row.substring(last + 1));
        }
        List<String> cells = new ArrayList<>();
        StringBuilder cell = new StringBuilder();
        boolean isQuoted = false;
        for (int i = 0; i < row.length(); i++) {
            char next = row.charAt(i);
            if (isQuoted && row.startsWith("\"\"", i)) {
                cell.append(row.charAt(i++));
            } else if (next == '"' && (isQuoted || cell.chars().allMatch(before -> before == ' '))) {
                cell.setLength(isQuoted ? cell.length() : 0);
                isQuoted = !isQuoted;
            } else if (next == character && !isQuoted) {
                cells.add(cell.toString());
                cell.setLength(0);
            } else {
                cell.append(next);
            }
        }
        cells.add(cell.toString());
        return isQuoted ? null : cells;
    }
}
