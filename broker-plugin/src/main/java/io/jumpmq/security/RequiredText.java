package io.jumpmq.security;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The literal text without which a name cannot match a pattern: {@code .+\.(dlq|retry)} requires a dot, and "dlq" or "retry".
 * Looking for it takes time in proportion to the name, whereas the JDK's matcher may need its square or more to fail.
 *
 * <p>It only rules names out, and the matcher decides on all others. A name therefore matches exactly if it does on a node that
 * lacks this class, also where the matcher reaches its limit. The catalogs of a cluster rely on that.
 */
final class RequiredText {
    private static final int CHARACTERS_PER_STEP = 16;

    /** A pattern with groups that are nested deeper requires nothing. */
    private static final int MAX_DEPTH = 32;

    private sealed interface Condition {}

    private record Contains(String text) implements Condition {}

    /** @param line the text and a line feed, before which {@code $} may match too */
    private record EndsWith(String text, String line) implements Condition {}

    private record AllOf(List<Condition> parts) implements Condition {}

    private record AnyOf(List<Condition> alternatives) implements Condition {}

    private static final Condition NOTHING = new AllOf(List.of());

    private final Condition condition;
    private final boolean ignoresCase;

    private RequiredText(Condition condition, boolean ignoresCase) {
        this.condition = condition;
        this.ignoresCase = ignoresCase;
    }

    /** @param translation one that the JDK has compiled */
    static RequiredText of(PcreSyntax.Translation translation, boolean isAnyCase) {
        boolean ignoresCase =
                isAnyCase || Reader.CASE_FLAG.matcher(translation.java()).find();
        Reader reader = new Reader(translation.java(), ignoresCase);
        Condition condition = reader.readAlternatives(0);
        return new RequiredText(reader.isComplete() ? condition : NOTHING, ignoresCase);
    }

    /** Prepares to look for the text in a name. */
    Search in(String name) {
        return new Search(name);
    }

    private static String lowerCase(String text) {
        char[] characters = text.toCharArray();
        for (int i = 0; i < characters.length; i++) {
            if (characters[i] >= 'A' && characters[i] <= 'Z') { // The matcher ignores the case of no other letters.
                characters[i] = Character.toLowerCase(characters[i]);
            }
        }
        return new String(characters);
    }

    /** Looks for the text in one name, and counts the steps. */
    final class Search {
        private final String name;
        private int steps;

        private Search(String name) {
            this.name = ignoresCase ? lowerCase(name) : name;
            this.steps = ignoresCase ? stepsOf(name) : 0;
        }

        boolean isFound() {
            return holds(condition);
        }

        int steps() {
            return steps;
        }

        private boolean holds(Condition wanted) {
            if (wanted instanceof Contains contains) {
                return has(contains.text());
            } else if (wanted instanceof EndsWith end) {
                return has(end.line()) || name.endsWith(end.text());
            } else if (wanted instanceof AnyOf any) {
                return hasResult(any.alternatives(), true);
            }
            return !hasResult(((AllOf) wanted).parts(), false);
        }

        private boolean hasResult(List<Condition> conditions, boolean result) {
            for (Condition one : conditions) {
                if (holds(one) == result) {
                    return true;
                }
            }
            return false;
        }

        private boolean has(String text) {
            steps += stepsOf(name) + stepsOf(text);
            return name.contains(text);
        }

        private static int stepsOf(String text) {
            return 1 + text.length() / CHARACTERS_PER_STEP;
        }
    }

    /** Reads what {@link PcreSyntax} writes, which escapes every literal but ASCII letters and digits. */
    private static final class Reader {
        static final Pattern CASE_FLAG = Pattern.compile("\\(\\?[ms-]*i");

        private static final Pattern LITERAL = Pattern.compile("(\\p{Alnum})|\\\\x\\{(\\p{XDigit}+)}");
        private static final Pattern END = Pattern.compile("\\$|\\\\[Zz]");
        private static final Pattern NEGATIVE_GROUP = Pattern.compile("\\(\\?<?!");
        private static final Pattern GROUP = Pattern.compile("\\((?:\\?(?:[ims-]*:|<?=|>|<g\\d+>)|(?!\\?))");

        /** Flags, classes, references and anchors. */
        private static final Pattern WITHOUT_TEXT = Pattern.compile(
                "\\(\\?[ims-]+\\)|\\[[^]]+]|[.^$]|\\\\(?:[pP]\\{\\w+}|k<g\\d+>|\\d+|[AGRXZzdDhHsSvVwW])");

        private static final Pattern QUANTIFIER = Pattern.compile("(?:[*+?]|\\{\\d+(?:,\\d*)?})[?+]?");
        private static final Pattern OPTIONAL = Pattern.compile("[*?]|\\{0+[,}]");

        private final String java;
        private final boolean ignoresCase;
        private final Matcher token;
        private int at;
        private boolean hasGivenUp;

        Reader(String java, boolean ignoresCase) {
            this.java = java;
            this.ignoresCase = ignoresCase;
            this.token = LITERAL.matcher(java);
        }

        boolean isComplete() {
            return !hasGivenUp && at == java.length();
        }

        Condition readAlternatives(int depth) {
            List<Condition> alternatives = new ArrayList<>();
            do {
                alternatives.add(readSequence(depth));
            } while (take('|'));
            if (alternatives.contains(NOTHING)) {
                return NOTHING;
            }
            return alternatives.size() == 1 ? alternatives.get(0) : new AnyOf(List.copyOf(alternatives));
        }

        private Condition readSequence(int depth) {
            List<Condition> parts = new ArrayList<>();
            while (!hasGivenUp && at < java.length() && java.charAt(at) != '|' && java.charAt(at) != ')') {
                String text = readText();
                Condition part;
                if (text.isEmpty()) {
                    part = readRepeats(readElement(depth));
                } else {
                    part = takeUnrepeated(END) ? new EndsWith(text, text + "\n") : new Contains(text);
                }
                if (!part.equals(NOTHING)) {
                    parts.add(part);
                }
            }
            return parts.size() == 1 ? parts.get(0) : new AllOf(List.copyOf(parts));
        }

        /** Reads literals up to the first that has a quantifier. */
        private String readText() {
            StringBuilder text = new StringBuilder();
            while (takeUnrepeated(LITERAL)) {
                text.append(literal());
            }
            return text.toString();
        }

        private Condition readElement(int depth) {
            if (take(LITERAL)) {
                return new Contains(literal());
            } else if (take(WITHOUT_TEXT)) {
                return NOTHING;
            }
            boolean isNegative = take(NEGATIVE_GROUP);
            if (depth == MAX_DEPTH || !(isNegative || take(GROUP))) {
                hasGivenUp = true;
                return NOTHING;
            }
            Condition content = readAlternatives(depth + 1);
            hasGivenUp |= !take(')');
            return isNegative ? NOTHING : content;
        }

        private Condition readRepeats(Condition element) {
            boolean isOptional = false;
            while (take(QUANTIFIER)) {
                isOptional |= OPTIONAL.matcher(token.group()).lookingAt();
            }
            return isOptional ? NOTHING : element;
        }

        /** The character of the {@link #LITERAL} that was just taken. */
        private String literal() {
            String code = token.group(2);
            String text = code == null ? token.group() : Character.toString(Integer.parseInt(code, 16));
            return ignoresCase ? lowerCase(text) : text;
        }

        private boolean takeUnrepeated(Pattern expected) {
            int start = at;
            if (take(expected) && at < java.length() && "*+?{".indexOf(java.charAt(at)) >= 0) {
                at = start;
            }
            return at > start;
        }

        private boolean take(Pattern expected) {
            if (!token.usePattern(expected).region(at, java.length()).lookingAt()) {
                return false;
            }
            at = token.end();
            return true;
        }

        private boolean take(char expected) {
            if (at == java.length() || java.charAt(at) != expected) {
                return false;
            }
            at++;
            return true;
        }
    }
}
