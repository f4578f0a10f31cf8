package io.jumpmq.config;

import io.jumpmq.text.TextFile;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses Erlang terms. A syntax error is an {@link IllegalArgumentException} that gives its location, but does not
 * quote the input, which may hold passwords.
 */
final class TermReader {
    private static final int MAX_DEPTH = 32;

    private static final Pattern BLANK = Pattern.compile("(?:\\s++|%.*+)*+");
    private static final Pattern STRING = Pattern.compile("(?s)~?\"((?:[^\"\\\\]++|\\\\.)*+)\"(?:/utf8)?");
    private static final Pattern QUOTED_ATOM = Pattern.compile("(?s)'((?:[^'\\\\]++|\\\\.)*+)'");
    private static final Pattern ATOM = Pattern.compile("[a-z][\\w@]*");
    private static final Pattern BASED_NUMBER = Pattern.compile("(\\d{1,2})#(\\p{Alnum}{1,64})");
    private static final Pattern NUMBER = Pattern.compile("[-+]?\\d[\\d_]*(\\.\\d+([eE][-+]?\\d+)?)?");
    private static final Pattern OPAQUE = Pattern.compile("fun\\s+[\\w']+:[\\w']+/\\d+|<<\\s*\\d[^>]*>>|\\$\\\\?.");
    private static final Pattern ESCAPE =
            Pattern.compile("(?s)\\\\(?:([0-7]{1,3})|x(\\p{XDigit}{2})|x\\{(\\p{XDigit}{1,5})}|(.))");

    private final String text;
    private final Matcher token;
    private int position;
    private int depth;

    TermReader(String text) {
        this.text = text;
        this.token = BLANK.matcher(text);
    }

    boolean hasNext() {
        skipBlanks();
        return position < text.length();
    }

    /** Parses a file's only term, which ends with a full stop. */
    Term document() {
        Term term = next();
        expect(".");
        if (hasNext()) {
            throw error("expected the end of the file");
        }
        return term;
    }

    /** Parses a term that is a whole command-line argument, so white space or the end of the text must follow it. */
    Term argument() {
        Term term = next();
        if (hasNext() && !Character.isWhitespace(text.charAt(position - 1))) {
            throw error("expected a single Erlang term, such as a number or a string in double quotes");
        }
        return term;
    }

    Term next() {
        if (take(OPAQUE)) {
            return Term.OPAQUE;
        } else if (take("[")) {
            return Term.list(items(this::next, "]"));
        } else if (take("{")) {
            return Term.tuple(items(this::next, "}"));
        } else if (take("#{")) {
            return Term.list(items(this::association, "}"));
        } else if (take("<<")) {
            return Term.of(String.join("", items(this::string, ">>")));
        } else if (take(QUOTED_ATOM)) {
            return Term.of(unescaped(token.group(1)));
        } else if (take(ATOM)) {
            return Term.of(token.group());
        } else if (take(BASED_NUMBER)) {
            return Term.of(basedNumber(token.group(2), Integer.parseInt(token.group(1))));
        } else if (take(NUMBER)) {
            return Term.of(token.group().replace("_", ""));
        }
        return Term.of(string());
    }

    private String basedNumber(String digits, int base) {
        try {
            return new BigInteger(digits, base).toString();
        } catch (NumberFormatException e) {
            // The exception's message quotes the digits.
            throw error("expected a number of the form BASE#DIGITS, or a string in double quotes");
        }
    }

    private <T> List<T> items(Supplier<T> item, String end) {
        if (++depth > MAX_DEPTH) {
            throw error("terms are nested more than " + MAX_DEPTH + " deep");
        }
        List<T> items = new ArrayList<>();
        if (!take(end)) {
            do {
                items.add(item.get());
            } while (take(","));
            expect(end);
        }
        depth--;
        return items;
    }

    private Term association() {
        Term key = next();
        expect("=>");
        return Term.tuple(List.of(key, next()));
    }

    /** Parses a string. Adjacent strings are concatenated. */
    private String string() {
        List<String> parts = new ArrayList<>();
        while (take(STRING)) {
            parts.add(unescaped(token.group(1)));
        }
        if (parts.isEmpty()) {
            throw error("expected an Erlang term, such as a number or a string in double quotes");
        }
        return String.join("", parts);
    }

    private static String unescaped(String quoted) {
        return ESCAPE.matcher(quoted).replaceAll(escape -> Matcher.quoteReplacement(Character.toString(code(escape))));
    }

    private static int code(MatchResult escape) {
        if (escape.group(1) != null) {
            return Integer.parseInt(escape.group(1), 8);
        } else if (escape.group(4) == null) {
            return Integer.parseInt(escape.group(escape.group(2) == null ? 3 : 2), 16);
        }
        int named = "bdefnrstv".indexOf(escape.group(4));
        return named < 0 ? escape.group(4).codePointAt(0) : "\b\177\033\f\n\r \t\013".charAt(named);
    }

    private void expect(String symbol) {
        if (!take(symbol)) {
            throw error("expected '" + symbol + "'");
        }
    }

    private boolean take(String symbol) {
        skipBlanks();
        boolean found = text.startsWith(symbol, position);
        if (found) {
            position += symbol.length();
        }
        return found;
    }

    private boolean take(Pattern pattern) {
        skipBlanks();
        boolean found = advance(pattern);
        if (found && TextFile.hasUndecodable(token.group())) {
            throw error("a value " + TextFile.NOT_UTF_8);
        }
        return found;
    }

    private void skipBlanks() {
        advance(BLANK);
    }

    private boolean advance(Pattern pattern) {
        boolean found =
                token.usePattern(pattern).region(position, text.length()).lookingAt();
        if (found) {
            position = token.end();
        }
        return found;
    }

    private IllegalArgumentException error(String reason) {
        long line = 1 + text.chars().limit(position).filter(c -> c == '\n').count();
        return new IllegalArgumentException(text.contains("\n") ? "line " + line + ": " + reason : reason);
    }
}
