package io.jumpmq.cli.uniformity;

import io.jumpmq.cli.common.Keys;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Streams a file of keys, which is a plain list or a table. It buffers the first lines to decide which. */
final class KeyFile {
    private static final int SAMPLE_LINES = 1_000;
    private static final int SAMPLE_LENGTH = 1 << 20;

    /** Receives a key with its number of messages. The bytes are valid only during the call. */
    interface Taker {
        void take(byte[] bytes, int offset, int length, long count);
    }

    private final Function<List<String>, KeyTable.@Nullable Layout> layouts;
    private final Taker taker;
    private final List<String> sample = new ArrayList<>();
    private final Keys.Notes notes = new Keys.Notes();
    private int sampleLength;
    private boolean isDecided;
    private @Nullable KeyTable table;

    /**
     * Creates a reader that passes keys to {@code taker}.
     *
     * @param layouts gives the layout for the first lines, or null if they are a plain list
     */
    KeyFile(Function<List<String>, KeyTable.@Nullable Layout> layouts, Taker taker) {
        this.layouts = layouts;
        this.taker = taker;
    }

    /** Reads the whole file, and returns notes for the user about lines that may not be the intended keys. */
    List<String> read(InputStream in) throws IOException {
        Keys.forEachLine(in, this::line);
        if (!isDecided) {
            decide();
        }
        if (table != null) {
            table.end();
        }
        return notes.list();
    }

    private void line(long line, String text) throws IOException {
        if (!isDecided) {
            sample.add(text);
            sampleLength += text.length();
            if (sample.size() == SAMPLE_LINES || sampleLength >= SAMPLE_LENGTH) {
                decide();
            }
        } else if (table == null) {
            byte[] key = notes.bytesOf(line, text);
            taker.take(key, 0, key.length, 1);
        } else {
            table.add(line, text);
        }
    }

    private void decide() throws IOException {
        KeyTable.Layout layout = layouts.apply(sample);
        table = layout == null ? null : new KeyTable(layout, notes, taker);
        isDecided = true;
        for (int i = 0; i < sample.size(); i++) {
            line(i + 1L, sample.get(i));
        }
    }
}
