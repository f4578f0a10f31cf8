package io.jumpmq.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.text.TextFile;
import io.jumpmq.text.TextStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads keys, one per line, as the UTF-8 bytes that a broker would hash. */
public final class Keys {
    /** Receives a key's bytes, which are valid only during the call. */
    @FunctionalInterface
    public interface Taker {
        void take(byte[] bytes, int offset, int length);
    }

    /** Receives a line and its number, from 1. */
    @FunctionalInterface
    public interface LineTaker {
        void take(long line, String text) throws IOException;
    }

    private static final String REMEDY = "save the file as UTF-8, or pass binary keys in hexadecimal with --hex";

    private Keys() {}

    public static void of(List<String> arguments, Taker taker) {
        for (String argument : arguments) {
            byte[] bytes = argument.getBytes(UTF_8);
            taker.take(bytes, 0, bytes.length);
        }
    }

    /**
     * Reads keys from standard input.
     *
     * @return notes for the user about lines that may not be the intended keys
     */
    public static List<String> read(InputStream in, Taker taker) {
        Notes notes = new Notes();
        try {
            forEachLine(in, (line, key) -> {
                byte[] bytes = notes.bytesOf(line, key);
                taker.take(bytes, 0, bytes.length);
            });
        } catch (IOException e) {
            throw new UsageException("cannot read the keys on standard input: " + e.getMessage());
        }
        return notes.list();
    }

    /** Reads the lines of a key file, except blank lines after the last key, where editors leave them. */
    public static void forEachLine(InputStream in, LineTaker taker) throws IOException {
        Lines lines = new Lines(taker);
        TextStream.forEachLine(in, lines);
        lines.end();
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

    /** Numbers the lines, and holds blank ones back until another line follows. */
    private static final class Lines implements TextStream.LineHandler {
        private final LineTaker taker;
        private long line;
        private long lastKeyLine;

        Lines(LineTaker taker) {
            this.taker = taker;
        }

        @Override
        public void line(String text) throws IOException {
            line++;
            if (text.indexOf(0) >= 0) {
                throw new IOException("line " + line + " contains a zero byte: " + REMEDY);
            } else if (text.startsWith("\uFEFF") || text.startsWith("\u001A")) {
                throw new IOException("line " + line + " begins with " + TextFile.visible(text.substring(0, 1))
                        + ", which is left over from joining files: remove this invisible character");
            } else if (!text.isEmpty()) {
                takeBlanksUpTo(line - 1);
                taker.take(line, text);
                lastKeyLine = line;
            }
        }

        /** Ends the input. If it had only blank lines, each of them counts as the empty key. */
        void end() throws IOException {
            if (lastKeyLine == 0) {
                takeBlanksUpTo(line);
            }
        }

        private void takeBlanksUpTo(long last) throws IOException {
            for (long blank = lastKeyLine + 1; blank <= last; blank++) {
                taker.take(blank, "");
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
         * Inspects a key, and returns its bytes.
         *
         * @throws IOException if the key could not be decoded
         */
        public byte[] bytesOf(long line, String key) throws IOException {
            if (TextFile.hasUndecodable(key)) {
                throw new IOException("line " + line + " is not UTF-8: " + REMEDY);
            } else if (key.isEmpty()) {
                add(line, "has the empty key");
            } else if (isPadding(key.charAt(0)) || isPadding(key.charAt(key.length() - 1))) {
                add(line, "begins or ends with white space, which is part of the key");
            }
            return key.getBytes(UTF_8);
        }

        private static boolean isPadding(char character) {
            return character == '\t' || Character.isSpaceChar(character);
        }
    }
}
