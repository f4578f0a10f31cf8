package io.jumpmq.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.commons.io.IOUtils;

/**
 * The text of a whole file, as {@link TextStream} decodes it. The caller decides where undecodable bytes are an error,
 * because they do no harm in a comment.
 */
public final class TextFile {
    /** The size limit for files that people write by hand, and for bundles of certificates. */
    public static final int MAX_BYTES = 16 << 20;

    /** Stands for bytes that cannot be decoded. It is half of a surrogate pair, so no valid text has it as a code point. */
    static final char UNDECODABLE = Character.MIN_LOW_SURROGATE;

    /** The error for such bytes, which follows the name of their place. */
    public static final String NOT_UTF_8 = "is not UTF-8: save the file as UTF-8";

    /** Control characters, and characters that look like a plain space or like nothing. */
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ \\t]]");

    private final String text;

    private TextFile(String text) {
        this.text = text;
    }

    /**
     * A line, without its end.
     *
     * @param number from 1
     * @param text may {@linkplain #hasUndecodable have undecodable bytes}
     */
    public record Line(int number, String text) {
        /**
         * The line's text, for callers that need all of it.
         *
         * @throws TextException if it has undecodable bytes
         */
        public String strictText() throws TextException {
            if (hasUndecodable(text)) {
                throw new TextException("line " + number + " " + NOT_UTF_8);
            }
            return text;
        }
    }

    /** Whether a part of a decoded text stands for bytes that could not be decoded. */
    public static boolean hasUndecodable(String text) {
        return text.indexOf(UNDECODABLE) >= 0 && text.codePoints().anyMatch(point -> point == UNDECODABLE);
    }

    /** Reads a file of at most {@link #MAX_BYTES}. */
    public static TextFile read(Path file) throws IOException {
        return of(bytes(file, MAX_BYTES));
    }

    /**
     * Reads a file, which may be a pipe or a device, without decoding it.
     *
     * @throws TextException if it is longer than the limit
     */
    public static byte[] bytes(Path file, int maxBytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(maxBytes + 1);
            if (bytes.length > maxBytes) {
                throw new TextException("it is larger than the limit of " + maxBytes + " bytes");
            }
            return bytes;
        }
    }

    /**
     * The content of a file that is in memory already.
     *
     * @throws TextException if it has a zero byte, as binary files and UTF-16 without a byte order mark do
     */
    public static TextFile of(byte[] content) throws IOException {
        String text = IOUtils.toString(TextStream.decode(new ByteArrayInputStream(content)));
        if (text.indexOf(0) >= 0) {
            throw new TextException("it contains a zero byte: save the file as UTF-8");
        }
        return new TextFile(text);
    }

    /** The lines, which end with LF, CR LF or CR. */
    public List<Line> lines() {
        List<Line> lines = new ArrayList<>();
        text.lines().forEach(line -> lines.add(new Line(lines.size() + 1, line)));
        return lines;
    }

    /**
     * The first line, or an empty string if there is none.
     *
     * @throws TextException if it has undecodable bytes
     */
    public String firstLine() throws TextException {
        return new Line(1, text.lines().findFirst().orElse("")).strictText();
    }

    /**
     * The whole text, with its own line ends.
     *
     * @throws TextException naming the first line that has undecodable bytes
     */
    public String text() throws TextException {
        for (Line line : lines()) {
            line.strictText();
        }
        return text;
    }

    /** The whole text, which may {@linkplain #hasUndecodable have undecodable bytes}, for formats that have comments. */
    public String lenientText() {
        return text;
    }

    /** A text for an error message, with invisible characters spelt out as in {@code <U+00A0>}. */
    public static String visible(String text) {
        return INVISIBLE
                .matcher(text)
                .replaceAll(found ->
                        String.format(Locale.ROOT, "<U+%04X>", found.group().codePointAt(0)));
    }

    /** Why a file could not be read, without its name. */
    public static String reason(IOException failure) {
        if (failure instanceof NoSuchFileException) {
            return "no such file";
        } else if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        return String.valueOf(failure instanceof FileSystemException named ? named.getReason() : failure.getMessage());
    }
}
