package io.jumpmq.cli.demo;

import java.util.BitSet;
import java.util.function.LongSupplier;

/** Records which of a demo's messages are processed. Messages are numbered from 0 in the order of publishing. */
final class Progress {
    private final LongSupplier clockMillis;
    private final long[] publishedAtMillis;

    /** The unprocessed messages whose wait is measured. */
    private final BitSet waiting = new BitSet();

    private final BitSet done = new BitSet();
    private int published;

    Progress(int messages, LongSupplier clockMillis) {
        this.clockMillis = clockMillis;
        this.publishedAtMillis = new long[messages];
    }

    void publishing(boolean measuresWait) {
        waiting.set(published, measuresWait);
        publishedAtMillis[published++] = clockMillis.getAsLong();
    }

    void markProcessed(int number) {
        waiting.clear(number);
        done.set(number);
    }

    int published() {
        return published;
    }

    int processed() {
        return done.cardinality();
    }

    int backlog() {
        return published - processed();
    }

    /** The age of the oldest unprocessed message whose wait is measured; 0 if there is none. */
    long waitMillis() {
        return waiting.isEmpty() ? 0 : clockMillis.getAsLong() - publishedAtMillis[waiting.nextSetBit(0)];
    }
}
