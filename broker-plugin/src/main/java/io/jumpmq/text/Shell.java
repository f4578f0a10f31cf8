package io.jumpmq.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes commands that a user can paste into a POSIX shell. */
public final class Shell {
    /** Control and format characters, which a terminal or a page would not show as they are. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]+");

    private static final HexFormat ESCAPES = HexFormat.of().withPrefix("\\x");

    private Shell() {}

    /**
     * Quotes one argument. Unprintable characters are written as {@code $'\x0a'}. No argument can contain a NUL, and a
     * shell would drop it, so it becomes the text {@code \0}: the command then fails instead of finding another name.
     */
    public static String quote(String argument) {
        // zsh replaces the word "=ls" with the path of the program ls.
        if (argument.matches("(?!=)[\\w@%+=:,./-]+")) {
            return argument;
        }
        String quoted = "'" + argument.replace("'", "'\\''").replace("\0", "\\0") + "'";
        return UNPRINTABLE
                .matcher(quoted)
                .replaceAll(found -> Matcher.quoteReplacement(
                        "'$'" + ESCAPES.formatHex(found.group().getBytes(UTF_8)) + "''"));
    }
}
