package io.jumpmq.security;

/**
 * Matches one pattern against many names, with a limit on all the work together. The limit of {@link NamePattern} alone
 * would allow milliseconds for each name. Not thread-safe.
 */
public final class NameSearch {

    /**
     * What each character of a name adds to the limit. That is enough for a pattern such as {@code .*a.*b}, whose work
     * grows with the square of the name's length.
     */
    private static final int STEPS_PER_CHARACTER = 1_000;

    private final NamePattern pattern;
    private long stepsLeft = 10L * NamePattern.MAX_STEPS;

    public NameSearch(NamePattern pattern) {
        this.pattern = pattern;
    }

    /**
     * Whether the next name matches.
     *
     * @throws NamePattern.TooCostlyException if this name, or all names so far, take too many steps
     */
    public boolean matches(String name) throws NamePattern.TooCostlyException {
        stepsLeft += (long) STEPS_PER_CHARACTER * name.length();
        return pattern.search(name, (int) Math.min(NamePattern.MAX_STEPS, stepsLeft), taken -> stepsLeft -= taken);
    }

    /**
     * As {@link NamePattern#fits}: a single name that takes too many steps does not match.
     *
     * @throws NamePattern.TooCostlyException if all names so far take too many steps
     */
    public boolean fits(String name) throws NamePattern.TooCostlyException {
        try {
            return matches(name);
        } catch (NamePattern.TooCostlyException e) {
            if (stepsLeft < 0) {
                throw e;
            }
            return false;
        }
    }
}
