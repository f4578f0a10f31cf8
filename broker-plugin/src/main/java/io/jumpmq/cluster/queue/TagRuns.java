package io.jumpmq.cluster.queue;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.function.LongConsumer;

/** A run-length encoded list of deliveries by their count on the lane, for peers before protocol version 4. */
final class TagRuns {
    /** Pairs of a run's first tag and its length. */
    private long[] runs = new long[2];

    private int size;

    void add(long tag) {
        if (size > 0 && runs[size - 2] + runs[size - 1] == tag) {
            runs[size - 1]++;
            return;
        }
        if (size == runs.length) {
            runs = Arrays.copyOf(runs, 2 * size);
        }
        runs[size++] = tag;
        runs[size++] = 1;
    }

    void write(ByteBuf out) {
        out.writeInt(size / 2);
        for (int i = 0; i < size; i++) {
            out.writeLong(runs[i]);
        }
    }

    static void read(ByteBuf in, LongConsumer reader) {
        for (int left = in.readInt(); left > 0; left--) {
            long first = in.readLong();
            long count = in.readLong();
            for (long tag = first; tag < first + count; tag++) {
                reader.accept(tag);
            }
        }
    }
}
