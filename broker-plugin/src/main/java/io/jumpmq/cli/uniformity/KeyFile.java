package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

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
    private static final int SAMPLE_BYTES = 1 << 20;

    /** Receives a key with its number of messages. The bytes are valid only during the call. */
    interface Taker {
        void take(byte[] bytes, int offset, int length, long count);
    }

    private final Function<List<String>, KeyTable.@Nullable Layout> layouts;
    private final Taker taker;
    private final List<String> sample = new ArrayList<>();
    private int sampleBytes;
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
        List<String> notesOnLines = Keys.read(in, this::line);
        if (!isDecided) {
            decide();
        }
        return table == null ? notesOnLines : table.end();
    }

    private void line(byte[] bytes, int offset, int length) {
        if (!isDecided) {
            sample.add(new String(bytes, offset, length, ISO_8859_1));
            sampleBytes += length;
            if (sample.size() == SAMPLE_LINES || sampleBytes >= SAMPLE_BYTES) {
                decide();
            }
        } else if (table == null) {
            taker.take(bytes, offset, length, 1);
        } else {
            table.add(new String(bytes, offset, length, ISO_8859_1));
        }
    }

    private void decide() {
        KeyTable.Layout layout = layouts.apply(sample);
        table = layout == null ? null : new KeyTable(layout, taker);
        isDecided = true;
        sample.forEach(line -> line(line.getBytes(ISO_8859_1), 0, line.length()));
    }
}
