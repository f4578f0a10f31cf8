package io.jumpmq.security;

import java.util.function.IntConsumer;

/**
 * Matches one pattern against many names, with a limit on all the work together. The limit of {@link NamePattern} alone
 * would allow milliseconds for each name. Not thread-safe.
 */
public final class NameSearch {
    /** The limit before any name has added to it. */
    public static final long BASE_STEPS = 10L * NamePattern.MAX_STEPS;

    /**
     * What each character of a name adds to the limit. That is enough for a pattern such as {@code .*a.*b}, whose work
     * grows with the square of the name's length.
     */
    private static final int STEPS_PER_CHARACTER = 1_000;

    private final NamePattern pattern;
    private long stepsLeft = BASE_STEPS;

    public NameSearch(NamePattern pattern) {
        this.pattern = pattern;
    }

    /**
     * Whether the next name matches.
     *
     * @throws NamePattern.TooCostlyException if this name, or all names so far, take too many steps
     */
    public boolean matches(String name) throws NamePattern.TooCostlyException {
        stepsLeft += allowanceOf(name);
        return pattern.search(name, (int) Math.min(NamePattern.MAX_STEPS, stepsLeft), taken -> stepsLeft -= taken);
    }

    /** What a name adds to the limit. */
    public static long allowanceOf(String name) {
        return (long) STEPS_PER_CHARACTER * name.length();
    }

    /** As {@link NamePattern#fits}, for a caller that keeps its own count of the steps. */
    public static boolean fits(NamePattern pattern, String name, IntConsumer taken) {
        try {
            return pattern.search(name, NamePattern.MAX_STEPS, taken);
        } catch (NamePattern.TooCostlyException e) {
            return false;
        }
    }

    /** The error message for a pattern that exceeds a limit. */
    public static String tooCostly(NamePattern pattern) {
        return "the pattern \"" + NamePattern.shortened(pattern.text()) + "\" takes too long to match: simplify it";
    }
}
