package io.jumpmq.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The text of a whole file, however an editor saved it: UTF-8, UTF-16 or UTF-32, with or without a byte order mark,
 * with any line ends. No other encoding is guessed for bytes that are invalid UTF-8. Their location is reported, and
 * the caller decides whether that is an error.
 */
public final class TextFile {
    /** The size limit for files that people write by hand, and for bundles of certificates. */
    public static final int MAX_BYTES = 16 << 20;

    /** Ctrl-Z, which DOS tools and {@code copy} append. */
    static final byte END_OF_FILE = 0x1A;

    /** Control characters, and characters that look like a plain space or like nothing. */
    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ \\t]]");

    private final byte[] utf8;

    /** The number of bytes without any trailing Ctrl-Z. */
    private final int length;

    private TextFile(byte[] utf8) {
        this.utf8 = utf8;
        this.length = utf8.length > 0 && utf8[utf8.length - 1] == END_OF_FILE ? utf8.length - 1 : utf8.length;
    }

    /**
     * A line, without its end.
     *
     * @param number from 1
     * @param text with U+FFFD in place of bytes that are not UTF-8
     * @param strayColumn the column of the first such byte, from 1; 0 if there is none
     */
    public record Line(int number, String text, int strayColumn) {
        /** Decodes a line. A byte order mark may begin any line of files that were concatenated. */
        static Line of(int number, byte[] bytes) {
            String text = new String(bytes, UTF_8);
            int start = text.startsWith(Encodings.MARK) ? 1 : 0;
            CharBuffer valid = CharBuffer.allocate(bytes.length);
            boolean stray = UTF_8.newDecoder()
                    .decode(ByteBuffer.wrap(bytes), valid, true)
                    .isError();
            return new Line(number, text.substring(start), stray ? valid.position() - start + 1 : 0);
        }

        /**
         * The line's text, for callers that cannot accept replacement characters.
         *
         * @throws TextException if it is not UTF-8
         */
        public String strictText() throws TextException {
            if (strayColumn > 0) {
                throw new TextException(
                        "line " + number + ", column " + strayColumn + " is not UTF-8: save the file as UTF-8");
            }
            return text;
        }
    }

    /** Reads a file of at most {@link #MAX_BYTES}. */
    public static TextFile read(Path file) throws IOException {
        return read(file, MAX_BYTES);
    }

    /** Reads a file, which may be a pipe or a device. */
    public static TextFile read(Path file, int maxBytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return read(in, maxBytes);
        }
    }

    /**
     * Reads a stream to its end.
     *
     * @throws TextException when it is longer than the limit, or is damaged UTF-16 or UTF-32
     */
    public static TextFile read(InputStream in, int maxBytes) throws IOException {
        InputStream converted = Encodings.asUtf8(in);
        byte[] bytes = converted.readNBytes(maxBytes);
        if (bytes.length == maxBytes && converted.read() >= 0) {
            throw new TextException("it is larger than the limit of " + maxBytes + " bytes");
        }
        return new TextFile(bytes);
    }

    /** The content of a file that is in memory already. */
    public static TextFile of(byte[] content) throws IOException {
        return read(new ByteArrayInputStream(content), Integer.MAX_VALUE);
    }

    /** The lines, which end with LF, CR LF or CR. */
    public List<Line> lines() {
        List<Line> lines = new ArrayList<>();
        new String(utf8, 0, length, ISO_8859_1)
                .lines()
                .forEach(raw -> lines.add(Line.of(lines.size() + 1, raw.getBytes(ISO_8859_1))));
        return lines;
    }

    /**
     * The whole text, with its own line ends.
     *
     * @throws TextException naming the first byte that is not UTF-8
     */
    public String text() throws TextException {
        String text = new String(utf8, 0, length, UTF_8);
        if (text.indexOf('\uFFFD') >= 0) {
            for (Line line : lines()) {
                line.strictText();
            }
        }
        return text;
    }

    /**
     * The content in UTF-8, with invalid bytes left in place. This suits formats such as PEM, which ignore the text
     * around their blocks.
     */
    public InputStream stream() {
        return new ByteArrayInputStream(utf8);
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
