package io.jumpmq.transport;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many polls of a thread share one batch of output to other nodes. A round ends with the first poll that
 * finds no input, so only a busy thread delays its output. Not thread-safe; it has no clock of its own.
 */
final class Round {
    static final int MAX_POLLS = 4;

    /** The longest duration of a round. Polls that take this long already produce a full batch. */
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
