package io.jumpmq.cli.common;

import java.io.IOException;
import java.io.Writer;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A writer that makes untrusted text, such as a queue name, safe to print on a terminal. It escapes control characters,
 * which could move the cursor or change the screen, and Unicode's bidirectional controls, which could reorder a line.
 * It lets through tabs, line ends, and the joiners that emoji and some scripts need. It uses JSON's escapes, so a JSON
 * document keeps its values.
 */
public final class InertWriter extends Writer {
    private static final String BIDI_CONTROL = "[\\x{61c}\\x{200e}\\x{200f}\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}]";
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\\t\\n\\r]]|\\r(?!\\n)|" + BIDI_CONTROL);

    private final Writer target;

    InertWriter(Writer target) {
        this.target = target;
    }

    /** Escapes a text as this writer would. */
    public static String escape(String text) {
        return CONTROL.matcher(text)
                .replaceAll(control -> Matcher.quoteReplacement(
                        "\\u" + HexFormat.of().toHexDigits(control.group().charAt(0))));
    }

    @Override
    public void write(char[] text, int offset, int length) throws IOException {
        target.write(escape(new String(text, offset, length)));
    }

    @Override
    public void flush() throws IOException {
        target.flush();
    }

    @Override
    public void close() throws IOException {
        target.close();
    }
}
