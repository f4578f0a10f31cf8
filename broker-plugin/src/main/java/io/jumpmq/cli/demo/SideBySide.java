package io.jumpmq.cli.demo;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The clock and the tables of a demonstration that gives two queues the same messages at the same time. */
record SideBySide(Consumer<String> say) {
    /** Prints the time, two cells for each side, and a remark. */
    void timelineRow(Object... cells) {
        say.accept(String.format("  %4s  %9s %13s  %9s %13s  %s", cells).stripTrailing() + "\n");
    }

    void resultRow(String subject, String left, String right) {
        say.accept(String.format("  %-32s %8s %14s%n", subject, left, right));
    }

    static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
