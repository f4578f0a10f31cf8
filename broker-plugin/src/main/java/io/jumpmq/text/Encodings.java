package io.jumpmq.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;

/** Recognises the encoding of a stream by its first bytes, and converts it to UTF-8. */
final class Encodings {
    /** The byte order mark as a character. */
    static final String MARK = "\uFEFF";

    /**
     * The recognised encodings. UTF-32 comes before UTF-16, because its little-endian byte order mark begins like that
     * of UTF-16.
     */
    private static final List<Charset> KNOWN =
            List.of(Charset.forName("UTF-32LE"), Charset.forName("UTF-32BE"), UTF_16LE, UTF_16BE, UTF_8);

    private static final int HEAD_BYTES = 4;

    private Encodings() {}

    /** The same text in UTF-8, without a byte order mark. Input in no other known encoding passes through unchanged. */
    static InputStream asUtf8(InputStream source) throws IOException {
        byte[] head = head(source);
        PushbackInputStream in = new PushbackInputStream(source, HEAD_BYTES);
        for (Charset charset : KNOWN) {
            byte[] mark = MARK.getBytes(charset);
            boolean marked = head.length >= mark.length && Arrays.equals(head, 0, mark.length, mark, 0, mark.length);
            if (marked || isAscii(head, charset)) {
                int start = marked ? mark.length : 0;
                in.unread(head, start, head.length - start);
                return charset.equals(UTF_8) ? in : new Converted(in, charset);
            }
        }
        in.unread(head);
        return in;
    }

    /**
     * Reads the first bytes of the input. It stops after a short first line, so that it does not wait for bytes that a
     * terminal or a pipe may never send.
     */
    private static byte[] head(InputStream in) throws IOException {
        byte[] head = new byte[HEAD_BYTES];
        int length = 0;
        boolean wide = false;
        while (length < HEAD_BYTES) {
            int next = in.read();
            if (next < 0) {
                break;
            }
            head[length++] = (byte) next;
            wide |= next == 0 || next >= 0xFE;
            if (next == '\n' && !wide && in.available() == 0) {
                break;
            }
        }
        return Arrays.copyOf(head, length);
    }

    /**
     * Whether the first bytes are ASCII text in this encoding. This detects UTF-16 and UTF-32 without a byte order
     * mark, by their zero bytes.
     */
    private static boolean isAscii(byte[] head, Charset charset) {
        return head.length == HEAD_BYTES && new String(head, charset).matches("[\\p{Print}\\s]+");
    }

    /** Converts the input as it is read, because key files may be larger than the heap. */
    private static final class Converted extends InputStream {
        private final Reader reader;
        private final Charset charset;
        private final char[] chars = new char[8192];
        private InputStream converted = InputStream.nullInputStream();

        Converted(InputStream in, Charset charset) {
            this.reader = new InputStreamReader(in, charset.newDecoder());
            this.charset = charset;
        }

        @Override
        public int read() throws IOException {
            return fill() ? converted.read() : -1;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            return fill() ? converted.read(into, offset, length) : -1;
        }

        private boolean fill() throws IOException {
            if (converted.available() > 0) {
                return true;
            }
            try {
                int count = reader.read(chars, 0, chars.length - 1);
                if (count < 0) {
                    return false;
                }
                if (Character.isHighSurrogate(chars[count - 1])) {
                    chars[count++] = (char) reader.read();
                }
                converted = new ByteArrayInputStream(new String(chars, 0, count).getBytes(UTF_8));
                return true;
            } catch (CharacterCodingException e) {
                throw new TextException("the file starts as " + charset
                        + " but is truncated or changes its encoding: save it as UTF-8");
            }
        }
    }
}
