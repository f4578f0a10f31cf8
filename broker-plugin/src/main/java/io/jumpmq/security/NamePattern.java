package io.jumpmq.security;

import io.jumpmq.value.PublicApi;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * A regular expression in PCRE syntax that permissions, policies and list filters apply to the names of exchanges,
 * queues and other objects. It matches if it is found anywhere in the name. Patterns with the same text are equal.
 */
@PublicApi
public final class NamePattern {
    /**
     * The longest pattern. Names have at most 255 bytes, and the JDK needs quadratic time to compile a long literal.
     */
    static final int MAX_CHARACTERS = 4_096;

    /**
     * The most steps for one name, including backtracking: character reads, and checkpoints of {@link PcreSyntax}. It
     * limits patterns such as {@code (a+)+b} to a few milliseconds.
     */
    static final int MAX_STEPS = 1_000_000;

    private static final int REPEATS_PER_STEP = 16;
    private static final int CHECKPOINTS_PER_STEP = 4;

    /** The steps that a pattern without its leading repeat may take for each character of a name. */
    private static final int STEPS_WITHOUT_REPEAT = 8;

    private static final int SHOWN = 40;

    /** A {@code .*} that no quantifier follows, also not behind a comment or an empty quotation. */
    private static final Pattern LEADING_WILDCARD = Pattern.compile("\\.\\*(?![?+*{(]|\\\\[QE])");

    private final String text;
    private final Pattern pattern;
    private final RequiredText required;

    /** See {@link LeadingRepeat}. Like the required text, it only rules names out, so it changes no result. */
    private final @Nullable Pattern withoutRepeat;

    private final int checkpointSteps;

    private NamePattern(
            String text, Pattern pattern, RequiredText required, @Nullable Pattern withoutRepeat, int checkpointSteps) {
        this.checkpointSteps = checkpointSteps;
        this.text = text;
        this.pattern = pattern;
        this.required = required;
        this.withoutRepeat = withoutRepeat;
    }

    /**
     * Compiles a pattern.
     *
     * @throws PatternSyntaxException if it is invalid, or has more than {@value #MAX_CHARACTERS} characters
     */
    public static NamePattern of(String text) {
        return of(text, 0);
    }

    /**
     * Compiles a case-insensitive pattern.
     *
     * @throws PatternSyntaxException as {@link #of} does
     */
    public static NamePattern ofAnyCase(String text) {
        return of(text, Pattern.CASE_INSENSITIVE);
    }

    private static NamePattern of(String text, int flags) {
        if (text.length() > MAX_CHARACTERS) {
            throw new PatternSyntaxException(
                    "the pattern is longer than " + MAX_CHARACTERS + " characters", shortened(text), MAX_CHARACTERS);
        }
        PcreSyntax.Translation translation = PcreSyntax.toJava(text);
        try {
            return new NamePattern(
                    text,
                    compile(text, translation, flags | Pattern.UNIX_LINES),
                    RequiredText.of(translation, (flags & Pattern.CASE_INSENSITIVE) != 0),
                    compileWithoutRepeat(text, flags | Pattern.UNIX_LINES),
                    1 + translation.mostRepeats() / REPEATS_PER_STEP);
        } catch (PatternSyntaxException e) {
            throw new PatternSyntaxException(e.getDescription(), text, Math.min(e.getIndex(), text.length()));
        }
    }

    /** A search tries every position anyway, so a leading {@code .*} would only make its work quadratic. */
    private static Pattern compile(String text, PcreSyntax.Translation translation, int flags) {
        Pattern whole = Pattern.compile(translation.java(), flags);
        return LEADING_WILDCARD.matcher(text).lookingAt()
                ? Pattern.compile(PcreSyntax.toJava(text.substring(2)).java(), flags)
                : whole;
    }

    private static @Nullable Pattern compileWithoutRepeat(String text, int flags) {
        String rest = LEADING_WILDCARD.matcher(text).lookingAt() ? null : LeadingRepeat.shorten(text);
        return rest == null ? null : Pattern.compile(PcreSyntax.toJava(rest).java(), flags);
    }

    static String shortened(String text) {
        return text.length() > SHOWN ? text.substring(0, SHOWN) + "…" : text;
    }

    /** The pattern as it was given. */
    public String text() {
        return text;
    }

    /** Matching a name exceeded the step limit. */
    @PublicApi
    public static final class TooCostlyException extends Exception {
        private static final long serialVersionUID = 1L;

        TooCostlyException(NamePattern pattern) {
            super(NameSearch.tooCostly(pattern));
        }
    }

    /**
     * Whether the name matches.
     *
     * @throws TooCostlyException if matching takes more than a million steps
     */
    public boolean search(String name) throws TooCostlyException {
        return search(name, MAX_STEPS, steps -> {});
    }

    /** As {@link #search(String)} with another limit. It reports the steps that the search has taken. */
    boolean search(String name, int maxSteps, IntConsumer taken) throws TooCostlyException {
        RequiredText.Search literals = required.in(name);
        Steps firstSteps = new Steps(name, STEPS_WITHOUT_REPEAT * (name.length() + 1), checkpointSteps);
        Steps steps = new Steps(name, maxSteps, checkpointSteps);
        try {
            return literals.isFound() && !isRuledOut(firstSteps) && find(pattern, steps);
        } catch (NoMoreStepsException | StackOverflowError e) {
            throw new TooCostlyException(this);
        } finally {
            taken.accept(literals.steps() + firstSteps.taken() + steps.taken());
        }
    }

    private boolean isRuledOut(Steps steps) {
        try {
            return withoutRepeat != null && !find(withoutRepeat, steps);
        } catch (NoMoreStepsException | StackOverflowError e) {
            return false; // The whole pattern decides.
        }
    }

    private static boolean find(Pattern pattern, Steps name) {
        // With transparent bounds, each lookahead asks the text for its length.
        return pattern.matcher(name).useTransparentBounds(true).find();
    }

    /** Whether the name matches. A match that exceeds the step limit fails, as it does at RabbitMQ's match limit. */
    public boolean fits(String name) {
        return NameSearch.fits(this, name, steps -> {});
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NamePattern that
                && text().equals(that.text())
                && pattern.flags() == that.pattern.flags();
    }

    @Override
    public int hashCode() {
        return text().hashCode();
    }

    @Override
    public String toString() {
        return text();
    }

    private static final class NoMoreStepsException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NoMoreStepsException() {
            super("", null, false, false);
        }
    }

    /** A character sequence that limits how often the matcher may read a character or pass a checkpoint. */
    private static final class Steps implements CharSequence {
        private final String text;
        private final int checkpointSteps;
        private final int maxSteps;
        private int reads;
        private int checkpoints;

        Steps(String text, int maxSteps, int checkpointSteps) {
            this.text = text;
            this.checkpointSteps = checkpointSteps;
            this.maxSteps = maxSteps;
        }

        /** A pattern that reads characters also passes checkpoints, so only the larger count matters. */
        int taken() {
            return Math.max(reads, checkpoints / CHECKPOINTS_PER_STEP);
        }

        private void requireSteps() {
            if (taken() > maxSteps) {
                throw new NoMoreStepsException();
            }
        }

        @Override
        public char charAt(int index) {
            reads++;
            requireSteps();

            return text.charAt(index);
        }

        @Override
        public int length() {
            checkpoints += checkpointSteps;
            requireSteps();

            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
