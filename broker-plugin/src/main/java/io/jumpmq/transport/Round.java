package io.jumpmq.transport;

import java.util.concurrent.TimeUnit;

/**
 * A <i>round</i>: consecutive polls of a thread's sockets. The output to other nodes that these polls produce is sent
 * as one batch. A round ends with the first poll that finds no input, so only a busy thread delays its output. It also
 * ends after a few polls or a time limit. Not thread-safe; the caller passes the time.
 */
final class Round {
    static final int MAX_POLLS = 4;

    /** The longest duration of a round. Polls that take this long have produced enough output for one batch. */
    static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private int polls;
    private long startNanos;

    void polled(boolean foundInput, long nowNanos) {
        if (polls++ == 0) {
            startNanos = nowNanos;
        }
        if (!foundInput || polls >= MAX_POLLS || nowNanos - startNanos >= MAX_NANOS) {
            polls = 0;
        }
    }

    /** Whether the next poll belongs to the same round. */
    boolean continues() {
        return polls > 0;
    }
}
