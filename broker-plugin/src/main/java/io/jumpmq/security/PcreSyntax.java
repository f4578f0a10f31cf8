package io.jumpmq.security;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Translates a pattern from PCRE syntax, which RabbitMQ uses, to Java's. It rewrites the constructs that Java would
 * read differently: POSIX classes, {@code &&} and brackets inside classes, braces that are not quantifiers, comments,
 * group names and escapes. It refuses constructs that Java cannot express, so a pattern never matches other names than
 * it would in PCRE.
 */
final class PcreSyntax {
    private static final int END = -1;
    private static final int MAX_REPEATS = 65_535;
    private static final Pattern COUNT = Pattern.compile("\\{(\\d{1,9})(,(\\d{0,9}))?\\}");

    private static final Map<String, String> POSIX = Map.ofEntries(
            Map.entry("alnum", "p{Alnum}"),
            Map.entry("alpha", "p{Alpha}"),
            Map.entry("ascii", "p{ASCII}"),
            Map.entry("blank", "p{Blank}"),
            Map.entry("cntrl", "p{Cntrl}"),
            Map.entry("digit", "p{Digit}"),
            Map.entry("graph", "p{Graph}"),
            Map.entry("lower", "p{Lower}"),
            Map.entry("print", "p{Print}"),
            Map.entry("punct", "p{Punct}"),
            Map.entry("space", "s"),
            Map.entry("upper", "p{Upper}"),
            Map.entry("word", "w"),
            Map.entry("xdigit", "p{XDigit}"));

    /**
     * An empty lookahead, which changes no result. {@link NamePattern} counts its evaluations, so that its limit also ends a
     * search that backtracks without reading a character, as {@code $(|)(|)(|)…x} does.
     */
    private static final String CHECKPOINT = "(?=)";

    /** The translated elements that may match without reading a character. A checkpoint follows each. */
    private static final Pattern UNCOUNTED = Pattern.compile("[(|)*+?{^$]|\\\\[AGZz]");

    /**
     * A pattern in Java's syntax, to be compiled with {@link Pattern#UNIX_LINES}.
     *
     * @param mostRepeats the highest minimum of a quantifier, which is the most work between two checkpoints
     */
    record Translation(String java, int mostRepeats) {}

    private final String text;
    private final StringBuilder out = new StringBuilder();
    private final Map<String, Integer> names = new HashMap<>();
    private int at;
    private int groups;
    private int mostRepeats;
    private boolean needsCheckpoint;

    private PcreSyntax(String text) {
        this.text = text;
    }

    /**
     * Translates a pattern.
     *
     * @throws PatternSyntaxException if the pattern is invalid in PCRE, or Java cannot express it
     */
    static Translation toJava(String text) {
        PcreSyntax reader = new PcreSyntax(text);
        while (reader.at < text.length()) {
            reader.readWithCheckpoint();
        }
        return new Translation(reader.out.toString(), reader.mostRepeats);
    }

    /** A checkpoint must not come between an element and its quantifier. */
    private void readWithCheckpoint() {
        int from = out.length();
        readOne();
        if (out.length() > from) {
            boolean isUncounted =
                    UNCOUNTED.matcher(out).region(from, out.length()).lookingAt();
            if (needsCheckpoint && "*+?{".indexOf(out.charAt(from)) < 0) {
                out.insert(from, CHECKPOINT);
            }
            needsCheckpoint = isUncounted;
        }
    }

    private void readOne() {
        int start = at;
        int c = next();
        switch (c) {
            case '\\' -> readEscape();
            case '[' -> readClass();
            case '(' -> readGroup();
            case '{' -> readBrace(start);
            case ']', '}' -> literal(c);
            case '^', '$', '.', '|', ')', '*', '+', '?' -> out.append((char) c);
            default -> literal(c);
        }
    }

    /** Reads a quantifier such as <code>{2,5}</code>, or else a literal brace. */
    private void readBrace(int start) {
        var count = COUNT.matcher(text).region(start, text.length());
        if (count.lookingAt()) {
            String max = count.group(3);
            if (Integer.parseInt(count.group(1)) > MAX_REPEATS
                    || (max != null && !max.isEmpty() && Integer.parseInt(max) > MAX_REPEATS)) {
                throw wrong("repeat count above " + MAX_REPEATS, start);
            }
            out.append(count.group());
            mostRepeats = Math.max(mostRepeats, Integer.parseInt(count.group(1)));
            at = count.end();
        } else if (text.startsWith("{,", start)) {
            throw wrong(
                    "repeat count without a minimum, which RabbitMQ versions interpret differently; write {0,n}",
                    start);
        } else {
            literal('{');
        }
    }

    // Groups.

    private void readGroup() {
        int start = at - 1;
        if (peek() == '*') {
            throw wrong("verbs such as (*ACCEPT) are not supported", start);
        } else if (peek() != '?') {
            groups++;
            out.append('(');
            return;
        }
        at++;
        if (take("#")) {
            at = end(")", "comment") + 1;
        } else if (take("P<") || (text.startsWith("<", at) && isWord(at + 1) && take("<"))) {
            open(name(">"), start);
        } else if (take("'")) {
            open(name("'"), start);
        } else if (take("P=")) {
            refer(name(")"), start);
        } else if (take("<=")) {
            out.append("(?<=");
        } else if (take("<!")) {
            out.append("(?<!");
        } else if (take(":") || take("=") || take("!") || take(">")) {
            out.append("(?").append(text.charAt(at - 1));
        } else {
            readFlags(start);
        }
    }

    private void open(String name, int start) {
        groups++;
        if (names.putIfAbsent(name, groups) != null) {
            throw wrong("duplicate group name " + name, start);
        }
        out.append("(?<g").append(groups).append('>');
    }

    private void refer(String name, int start) {
        Integer group = names.get(name);
        if (group == null) {
            throw wrong("reference to undefined group " + name, start);
        }
        out.append("\\k<g").append(group).append('>');
    }

    private void readFlags(int start) {
        int from = at;
        while (at < text.length() && "ims-".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
        int end = peek();
        if (at == from || (end != ')' && end != ':')) {
            throw wrong("unsupported group type", start);
        }
        out.append("(?").append(text, from, ++at);
    }

    // Escapes.

    private void readEscape() {
        int start = at - 1;
        int c = next();
        switch (c) {
            case END -> throw wrong("trailing backslash", start);
            case 'Q' -> quoted();
            case 'E' -> {} // A \E without a \Q has no effect.
            case 'b' -> out.append("(?:(?<=\\w)(?!\\w)|(?<!\\w)(?=\\w))");
            case 'B' -> out.append("(?:(?<=\\w)(?=\\w)|(?<!\\w)(?!\\w))");
            case 'A', 'G', 'R', 'X', 'Z', 'z' -> out.append('\\').append((char) c);
            case 'N' -> out.append("[^\\n]");
            case 'k' -> refer(take("<") ? name(">") : take("'") ? name("'") : take("{") ? name("}") : "", start);
            case 'g' -> readReference(start);
            case '1', '2', '3', '4', '5', '6', '7', '8', '9' -> refer(c - '0', start);
            default -> {
                if (!set(c)) {
                    literal(character(c, start));
                }
            }
        }
    }

    private void readReference(int start) {
        String given = take("{") ? name("}") : digits(10, 4);
        if (!given.matches("-?\\d{1,4}")) {
            refer(given, start);
            return;
        }
        int number = Integer.parseInt(given);
        refer(number < 0 ? groups + 1 + number : number, start);
    }

    private void refer(int group, int start) {
        if (group < 1 || group > groups || afterDigits(at) > at) {
            throw wrong("forward references to groups are not supported", start);
        }
        // The back reference gets its own group, because a digit may follow.
        out.append("(?:\\").append(group).append(')');
    }

    private int afterDigits(int from) {
        int end = from;
        while (end < text.length() && Character.digit(text.charAt(end), 10) >= 0) {
            end++;
        }
        return end;
    }

    private void quoted() {
        int end = text.indexOf("\\E", at);
        String literals = text.substring(at, end < 0 ? text.length() : end);
        literals.codePoints().forEach(this::literal);
        at = end < 0 ? text.length() : end + 2;
    }

    /**
     * Translates a character class escape such as {@code \d}, inside or outside a class. Returns false for other
     * escapes.
     */
    private boolean set(int c) {
        switch (c) {
            case 'd', 'D', 'h', 'H', 's', 'S', 'v', 'V', 'w', 'W' -> {
                out.append('\\').append((char) c);
                return true;
            }
            case 'p', 'P' -> {
                int start = at - 2;
                String property = take("{") ? name("}") : at < text.length() ? text.substring(at, ++at) : "";
                if (!property.matches("\\^?[CLMNPSZ][a-z]?")) {
                    throw wrong("only general categories such as \\p{Lu} are supported", start);
                }
                boolean negated = (c == 'P') != property.startsWith("^");
                out.append(negated ? "\\P{" : "\\p{")
                        .append(property.replace("^", ""))
                        .append('}');
                return true;
            }
            default -> {
                return false;
            }
        }
    }

    /** The one character that an escape stands for. */
    private int character(int c, int start) {
        return switch (c) {
            case 'a' -> 7;
            case 'e' -> 27;
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'c' -> control(start);
            case 'x' -> number(take("{") ? name("}") : "0" + digits(16, 2), 16, start);
            case 'o' -> {
                if (!take("{")) {
                    throw wrong("\\o needs digits in braces", start);
                }
                yield number(name("}"), 8, start);
            }
            case '0' -> number("0" + digits(8, 2), 8, start);
            default -> {
                if (c < 128 && Character.isLetterOrDigit(c)) {
                    throw wrong("\\" + (char) c + " is not supported", start);
                }
                yield c;
            }
        };
    }

    private int control(int start) {
        int c = next();
        if (c < ' ' || c > '~') {
            throw wrong("\\c must be followed by a character", start);
        }
        return Character.toUpperCase(c) ^ 64;
    }

    private String digits(int radix, int max) {
        int from = at;
        while (at < text.length() && at - from < max && Character.digit(text.charAt(at), radix) >= 0) {
            at++;
        }
        return text.substring(from, at);
    }

    private int number(String digits, int radix, int start) {
        try {
            int number = Integer.parseInt(digits, radix);
            if (Character.isValidCodePoint(number)) {
                return number;
            }
        } catch (NumberFormatException e) {
            // The error is thrown below.
        }
        throw wrong("invalid character code '" + digits + "'", start);
    }

    // Character classes.

    private void readClass() {
        int start = at - 1;
        out.append(take("^") ? "[^" : "[");
        for (boolean first = true; first || peek() != ']'; first = false) {
            int low = readMember(start);
            if (low != END && peek() == '-' && at + 1 < text.length() && text.charAt(at + 1) != ']') {
                readRange(low, start);
            } else if (low != END) {
                literal(low);
            }
        }
        at++;
        out.append(']');
    }

    private void readRange(int low, int start) {
        int range = at++;
        literal(low);
        int before = out.length();
        int high = readMember(start);
        if (high == END) { // The hyphen is a literal, because a set such as \d follows.
            out.insert(before, "\\x{2d}");
        } else if (high < low) {
            throw wrong("character range out of order", range);
        } else {
            out.append('-');
            literal(high);
        }
    }

    /**
     * Reads one member of a class and returns its character. Returns {@link #END} for a set, which it has already
     * written.
     */
    private int readMember(int start) {
        int c = next();
        if (c == END) {
            throw wrong("unclosed character class", start);
        } else if (c == '[' && (peek() == ':' || peek() == '.' || peek() == '=') && isPosix()) {
            readPosix();
            return END;
        } else if (c != '\\') {
            return c;
        }
        int escape = at - 1;
        int escaped = next();
        if (escaped == 'b') {
            return 8;
        } else if (escaped == 'Q') {
            throw wrong("\\Q in a character class is not supported", escape);
        } else if (escaped >= '1' && escaped <= '7') {
            at--;
            return number(digits(8, 3), 8, escape);
        } else if (escaped == END) {
            throw wrong("trailing backslash", escape);
        }
        return set(escaped) ? END : character(escaped, escape);
    }

    /** Whether a complete POSIX class such as {@code [:alpha:]} begins here. */
    private boolean isPosix() {
        int end = text.indexOf(text.charAt(at) + "]", at + 1);
        return end > 0 && text.substring(at + 1, end).matches("\\^?[a-z]*");
    }

    private void readPosix() {
        int start = at - 1;
        int kind = next();
        boolean negated = take("^");
        String set = POSIX.get(name(Character.toString(kind)));
        if (kind != ':' || set == null) {
            throw wrong("unknown POSIX class", start);
        }
        at++;
        out.append('\\')
                .append(negated ? Character.toUpperCase(set.charAt(0)) : set.charAt(0))
                .append(set, 1, set.length());
    }

    // Characters.

    private void literal(int c) {
        if (c < 128 && Character.isLetterOrDigit(c)) {
            out.append((char) c);
        } else {
            out.append("\\x{").append(Integer.toHexString(c)).append('}');
        }
    }

    private int next() {
        if (at == text.length()) {
            return END;
        }
        int c = text.codePointAt(at);
        at += Character.charCount(c);
        return c;
    }

    private int peek() {
        return at < text.length() ? text.charAt(at) : END;
    }

    private boolean isWord(int index) {
        return index < text.length() && (Character.isLetter(text.charAt(index)) || text.charAt(index) == '_');
    }

    private boolean take(String expected) {
        if (text.startsWith(expected, at)) {
            at += expected.length();
            return true;
        }
        return false;
    }

    /** Reads the text up to a delimiter, such as a group name or a character code, and skips the delimiter. */
    private String name(String end) {
        int found = end(end, "group name");
        String name = text.substring(at, found);
        at = found + end.length();
        return name;
    }

    private int end(String end, String what) {
        int found = text.indexOf(end, at);
        if (found < 0) {
            throw wrong("unterminated " + what, at);
        }
        return found;
    }

    private PatternSyntaxException wrong(String why, int index) {
        return new PatternSyntaxException(why, NamePattern.shortened(text), index);
    }
}
