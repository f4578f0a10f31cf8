package io.jumpmq.security;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the repeat at a pattern's start to its minimum: {@code .+[0-9]$} becomes {@code .[0-9]$}. A search tries every position, so
 * a name that the shortened pattern does not match cannot match the whole one. With the repeat, the matcher needs the square of the
 * name's length to find that out.
 */
final class LeadingRepeat {
    private static final String FLAGS = "(?<flags>\\(\\?[ims]+\\))?";
    private static final String ONE_CHARACTER = "\\.|\\\\[wWdDsS]|\\[\\^?(?:[^\\]\\[\\\\^]|\\\\[^QEc]){1,64}]";

    /** No further quantifier follows, also not behind a comment or an empty quotation. */
    private static final String UNREPEATED = "(?![?+*{]|\\(\\?#|\\\\[QE])";

    private static final Pattern REPEAT = Pattern.compile(FLAGS + "(?<open>\\()?(?<character>" + ONE_CHARACTER
            + ")(?<quantifier>[+*])\\??(?<close>\\))?" + UNREPEATED);

    private static final Pattern BACKREFERENCE = Pattern.compile("\\\\[1-9gk]|\\(\\?P=");

    private LeadingRepeat() {}

    /**
     * Returns the shortened pattern, or null if the pattern does not start with such a repeat.
     *
     * @param text a valid pattern in PCRE syntax
     */
    static @Nullable String shorten(String text) {
        Matcher repeat = REPEAT.matcher(text);
        if (!repeat.lookingAt() || BACKREFERENCE.matcher(text).find()) {
            return null;
        }
        boolean isWholeGroup = (repeat.group("open") == null) == (repeat.group("close") == null);
        if (!isWholeGroup) {
            return null;
        }
        String flags = repeat.group("flags") == null ? "" : repeat.group("flags");
        String minimum = repeat.group("quantifier").equals("+") ? repeat.group("character") : "";
        return flags + minimum + text.substring(repeat.end());
    }
}
