package io.jumpmq.transport;

import java.util.function.Consumer;

/** Limits the lines in which a node logs that one of its clients has become a queue's single active consumer. Thread-safe. */
final class TakeoverLog {
    static final int MAX_LINES = 1_000;
    static final long PERIOD_MILLIS = 60_000;

    private final Consumer<String> log;
    private long periodEndMillis = Long.MIN_VALUE;
    private int lines;

    TakeoverLog(Consumer<String> log) {
        this.log = log;
    }

    synchronized void log(String line, long nowMillis) {
        if (nowMillis >= periodEndMillis) {
            periodEndMillis = nowMillis + PERIOD_MILLIS;
            lines = 0;
        }
        if (lines > MAX_LINES) {
            return;
        }
        log.accept(
                ++lines <= MAX_LINES
                        ? line
                        : "Queues have changed their active consumer over " + MAX_LINES + " times within a minute."
                                + " The log omits the changes of the next " + (periodEndMillis - nowMillis + 999) / 1000
                                + " s");
    }
}
