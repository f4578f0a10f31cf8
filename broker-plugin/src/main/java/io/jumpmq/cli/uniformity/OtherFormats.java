package io.jumpmq.cli.uniformity;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Recognizes key files that may be JSON or {@code key:count}, and says how to convert them. Read as a list, such a file
 * has one message for each line, which hides its hot keys. The methods take the file's first lines that are not blank.
 */
final class OtherFormats {
    /** The first line of an array of texts, objects or numbers. */
    private static final Pattern ARRAY = Pattern.compile("\\s*\\[\\s*([\"'{].*|-?\\d++\\s*,.*)?", Pattern.DOTALL);

    private static final Pattern ARRAY_OF_OBJECTS = Pattern.compile("\\s*+\\[\\s*+\\{");
    private static final Pattern ARRAY_OF_ARRAYS = Pattern.compile("\\s*+\\[\\s*+\\[\\s*+(\"|\\d++\\s*+,)");

    /** The start of an object. Keys such as {@code {user1}.cart} have no quoted name. */
    private static final Pattern OBJECT = Pattern.compile("\\s*+\\{\\s*+\"[^\"]*+\"\\s*+:");

    private static final String AS_TABLE = " | @csv' and pass --column 1 --count-column 2";
    private static final String FIELDS =
            "[.KEY, .COUNT]" + AS_TABLE + " (use your field names, and 1 for .COUNT if each object is one message)";

    private OtherFormats() {}

    static boolean isJsonArray(List<String> lines) {
        return ARRAY.matcher(lines.get(0)).matches();
    }

    /** How to convert JSON, which depends on its structure. */
    static String jsonAdvice(List<String> lines) {
        String text = String.join("\n", lines);
        String rest;
        if (OBJECT.matcher(text).lookingAt()) {
            rest = hasSeveral("{", lines) ? FIELDS : "to_entries[] | [.key, .value]" + AS_TABLE;
        } else if (ARRAY_OF_OBJECTS.matcher(text).lookingAt()) {
            rest = ".[] | " + FIELDS;
        } else if (ARRAY_OF_ARRAYS.matcher(text).lookingAt()) {
            rest = ".[]" + AS_TABLE;
        } else {
            rest = hasSeveral("[", lines) ? "." + AS_TABLE : ".[]'";
        }
        return "convert the file with jq -r '" + rest;
    }

    private static boolean hasSeveral(String opening, List<String> lines) {
        return lines.stream().filter(line -> line.startsWith(opening)).count() > 1;
    }

    /** The note is right also if the lines are the keys, because no rule can exclude that. */
    static Optional<String> note(List<String> lines) {
        String text = String.join("\n", lines);
        if (OBJECT.matcher(text).lookingAt() || ARRAY_OF_ARRAYS.matcher(text).lookingAt()) {
            return Optional.of(note("the file is JSON", jsonAdvice(lines)));
        }
        return Stream.of(":", "=")
                .filter(separator -> mayHaveCounts(lines, separator))
                .findFirst()
                .map(separator -> note(
                        "the lines are key" + separator + "count",
                        "convert the file with sed -nE 's/(.*)" + separator + " *([0-9]+).*/ \\2 \\1/p'"));
    }

    private static String note(String condition, String advice) {
        return "note: if " + condition + ", " + advice + "; if each whole line is a key, pass --plain";
    }

    /**
     * Whether the lines, apart from a few such as titles, have a different text before each number, and the numbers vary.
     * Keys such as {@code user:1042} repeat the text, and keys such as {@code host:5672} repeat the number.
     */
    private static boolean mayHaveCounts(List<String> lines, String separator) {
        Pattern counted = Pattern.compile("(?s)(.*\\S)" + separator + " *+(0|[1-9]\\d*+)\\s*+");
        List<Matcher> rows =
                lines.stream().map(counted::matcher).filter(Matcher::matches).toList();
        return lines.size() - rows.size() <= 1 + lines.size() / 10
                && distinct(rows, 1) == rows.size()
                && distinct(rows, 2) > 1;
    }

    private static long distinct(List<Matcher> rows, int group) {
        return rows.stream().map(row -> row.group(group)).distinct().count();
    }
}
