package io.jumpmq.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.commons.io.ByteOrderMark.UTF_16BE;
import static org.apache.commons.io.ByteOrderMark.UTF_16LE;
import static org.apache.commons.io.ByteOrderMark.UTF_32BE;
import static org.apache.commons.io.ByteOrderMark.UTF_32LE;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.apache.commons.io.input.ProxyReader;

/** Decodes text, and reads it line by line: standard input, and files of any size. */
public final class TextStream {
    /** Receives a line without its end. It may {@linkplain TextFile#hasUndecodable have undecodable bytes}. */
    @FunctionalInterface
    public interface LineHandler {
        void line(String text) throws IOException;
    }

    private static final int MAX_LINE_LENGTH = 1 << 20;
    private static final int BUFFER = 8192;

    private TextStream() {}

    /** Decodes UTF-8, or the encoding that a byte order mark names. See also {@link TextFile#UNDECODABLE}. */
    static Reader decode(InputStream source) throws IOException {
        BOMInputStream in = BOMInputStream.builder()
                .setInputStream(source)
                .setByteOrderMarks(ByteOrderMark.UTF_8, UTF_16LE, UTF_16BE, UTF_32LE, UTF_32BE)
                .get();
        Charset charset = in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : UTF_8;
        return new InputStreamReader(
                in,
                charset.newDecoder()
                        .onMalformedInput(CodingErrorAction.REPLACE)
                        .replaceWith(String.valueOf(TextFile.UNDECODABLE)));
    }

    /**
     * Reads one line, such as a password. It decodes only the bytes that have arrived with that line, because a terminal
     * may never send more.
     *
     * @return an empty string at the end of the input
     * @throws TextException if the line has undecodable bytes
     */
    public static String firstLine(InputStream in) throws IOException {
        ByteArrayOutputStream arrived = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0; next = next == '\n' ? -1 : in.read()) {
            arrived.write(next);
            requireShort(arrived.size());
        }
        arrived.writeBytes(in.readNBytes(Math.min(in.available(), BUFFER)));
        return TextFile.of(arrived.toByteArray()).firstLine();
    }

    /**
     * Reads all lines. They end with LF, CR LF or CR, and the last needs no end.
     *
     * @throws TextException if a line is too long
     */
    public static void forEachLine(InputStream source, LineHandler handler) throws IOException {
        LineLimit limit = new LineLimit(decode(source));
        BufferedReader in = new BufferedReader(limit, BUFFER);
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            limit.sinceLastLine = 0;
            requireShort(line.length());
            handler.line(line);
        }
    }

    /** Stops a line that never ends before it fills the heap. */
    private static final class LineLimit extends ProxyReader {
        private int sinceLastLine;

        LineLimit(Reader in) {
            super(in);
        }

        @Override
        protected void afterRead(int count) throws TextException {
            sinceLastLine += count;
            requireShort(sinceLastLine - BUFFER); // The last buffer may hold further lines.
        }
    }

    private static void requireShort(int length) throws TextException {
        if (length > MAX_LINE_LENGTH) {
            throw new TextException("a line is longer than the limit of " + MAX_LINE_LENGTH + " characters");
        }
    }
}
