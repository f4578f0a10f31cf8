package io.jumpmq.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** Text that is read line by line, in the encodings of {@link TextFile}: standard input, and files of any size. */
public final class TextStream {
    /**
     * Receives a line as UTF-8 bytes, which may include invalid ones, without the line ending. The bytes are valid only
     * during the call.
     */
    @FunctionalInterface
    public interface LineHandler {
        void line(byte[] bytes, int offset, int length);
    }

    private static final int MAX_LINE_BYTES = 1 << 20;
    private static final byte[] MARK = Encodings.MARK.getBytes(UTF_8);

    private TextStream() {}

    /**
     * Reads one line, such as a password, without waiting for further input.
     *
     * @return an empty string at the end of the input
     * @throws TextException if the line is not UTF-8
     */
    public static String firstLine(InputStream source) throws IOException {
        InputStream in = Encodings.asUtf8(source);
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0 && next != '\n' && next != '\r'; next = in.read()) {
            requireShort(line.size());
            line.write(next);
        }
        return TextFile.Line.of(1, line.toByteArray()).strictText();
    }

    /**
     * Reads all lines. They end with LF or CR LF, and the last needs no end. A lone CR is data, except in input that
     * has no LF at all, or none in its first megabyte.
     */
    public static void forEachLine(InputStream source, LineHandler handler) throws IOException {
        InputStream in = Encodings.asUtf8(source);
        byte[] buffer = new byte[MAX_LINE_BYTES];
        byte separator = '\n';
        boolean first = true;
        int end = 0;
        int read = 0;
        while (read >= 0) {
            requireShort(end);
            int scanned = end;
            read = in.read(buffer, end, buffer.length - end);
            end += Math.max(read, 0);
            int start = split(buffer, scanned, end, separator, handler);
            if (first && start == 0 && (read < 0 || end == buffer.length)) {
                separator = '\r';
                start = split(buffer, 0, end, separator, handler);
            }
            if (start > 0) {
                first = false;
                end -= start;
                System.arraycopy(buffer, start, buffer, 0, end);
            }
        }
        if (end > 1 || (end == 1 && buffer[0] != TextFile.END_OF_FILE)) {
            deliver(buffer, 0, end, handler);
        }
    }

    /**
     * Passes each complete line between the offsets {@code from} and {@code end} to the handler, and returns the offset
     * of the incomplete rest.
     */
    private static int split(byte[] buffer, int from, int end, byte separator, LineHandler handler) {
        int start = 0;
        for (int i = from; i < end; i++) {
            if (buffer[i] == separator) {
                deliver(buffer, start, i, handler);
                start = i + 1;
            }
        }
        return start;
    }

    private static void deliver(byte[] buffer, int start, int end, LineHandler handler) {
        boolean marked =
                end - start >= MARK.length && Arrays.equals(buffer, start, start + MARK.length, MARK, 0, MARK.length);
        int from = marked ? start + MARK.length : start;
        int to = end > from && buffer[end - 1] == '\r' ? end - 1 : end;
        handler.line(buffer, from, to - from);
    }

    private static void requireShort(int length) throws TextException {
        if (length >= MAX_LINE_BYTES) {
            throw new TextException("a line is longer than the limit of " + MAX_LINE_BYTES + " bytes");
        }
    }
}
