package io.jumpmq.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.text.TextException;
import io.jumpmq.text.TextStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads keys, one per line, as the bytes that a broker would hash. {@link TextStream} finds the lines and converts
 * UTF-16 to UTF-8; no other byte is changed.
 */
public final class Keys {
    /** Receives a key's bytes, which are valid only during the call. */
    @FunctionalInterface
    public interface Taker {
        void take(byte[] bytes, int offset, int length);
    }

    private Keys() {}

    public static void of(List<String> arguments, Taker taker) {
        for (String argument : arguments) {
            byte[] bytes = argument.getBytes(UTF_8);
            taker.take(bytes, 0, bytes.length);
        }
    }

    /**
     * Reads keys.
     *
     * @return notes for the user about lines that may not be the intended keys
     */
    public static List<String> read(InputStream in, Taker taker) throws IOException {
        Lines lines = new Lines(taker);
        try {
            TextStream.forEachLine(in, lines);
        } catch (TextException e) {
            throw new UsageException("cannot read the keys (one per line): " + e.getMessage());
        }
        lines.end();
        return lines.notes.list();
    }

    /** Wraps a taker so that each line is first decoded from hexadecimal. */
    public static Taker decodingHex(Taker taker) {
        return (bytes, offset, length) -> {
            byte[] decoded;
            try {
                decoded = HexFormat.of().parseHex(new String(bytes, offset, length, UTF_8));
            } catch (IllegalArgumentException e) {
                String shown = new String(bytes, offset, Math.min(length, 40), UTF_8);
                throw new UsageException("'" + shown + "' is not hexadecimal: " + e.getMessage());
            }
            taker.take(decoded, 0, decoded.length);
        };
    }

    /**
     * Turns lines into keys. A blank line is the empty key, except after the last key, where editors leave such lines.
     */
    private static final class Lines implements TextStream.LineHandler {
        private final Taker taker;

        private final Notes notes = new Notes();

        private long line;
        private long lastKeyLine;

        Lines(Taker taker) {
            this.taker = taker;
        }

        @Override
        public void line(byte[] bytes, int offset, int length) {
            line++;
            if (length > 0) {
                takeBlanksUpTo(line - 1);
                notes.inspect(line, bytes, offset, length);
                taker.take(bytes, offset, length);
                lastKeyLine = line;
            }
        }

        /** Ends the input. If it had only blank lines, each of them counts as the empty key. */
        void end() {
            if (lastKeyLine == 0) {
                takeBlanksUpTo(line);
            }
        }

        private void takeBlanksUpTo(long last) {
            for (long blank = lastKeyLine + 1; blank <= last; blank++) {
                notes.add(blank, "is blank and counts as the empty key");
                taker.take(new byte[0], 0, 0);
            }
        }
    }

    /** Collects notes about keys that are valid but probably unintended. Only the first of each kind is noted. */
    public static final class Notes {
        private final Map<String, Long> firstLines = new LinkedHashMap<>();

        public List<String> list() {
            return firstLines.entrySet().stream()
                    .map(first -> "note: line " + first.getValue() + " " + first.getKey())
                    .toList();
        }

        public void add(long line, String note) {
            firstLines.putIfAbsent(note, line);
        }

        /**
         * Inspects a key that is not empty.
         *
         * @throws UsageException if the key contains a zero byte
         */
        public void inspect(long line, byte[] bytes, int offset, int length) {
            boolean ascii = true;
            for (int i = offset; i < offset + length; i++) {
                if (bytes[i] == 0) {
                    throw new UsageException("the key in line " + line
                            + " contains a zero byte; pass binary keys in hexadecimal with --hex");
                }
                ascii &= bytes[i] > 0;
            }
            boolean padded = isPadding(bytes[offset]) || isPadding(bytes[offset + length - 1]);
            if (!ascii) {
                String key = new String(bytes, offset, length, UTF_8);
                padded |= isPadding(key.charAt(0)) || isPadding(key.charAt(key.length() - 1));
                if (key.indexOf('\uFFFD') >= 0) {
                    firstLines.putIfAbsent("is not UTF-8; its bytes are hashed as they are", line);
                }
            }
            if (padded) {
                firstLines.putIfAbsent("begins or ends with white space, which is part of the key", line);
            }
        }

        private static boolean isPadding(int character) {
            return character == '\t' || (character > 0 && Character.isSpaceChar(character));
        }
    }
}
