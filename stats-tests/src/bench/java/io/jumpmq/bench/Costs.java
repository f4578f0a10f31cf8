package io.jumpmq.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Locale;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/** Reads a broker's CPU time and heap, and prints the results, for {@link WindowCost} and {@link TenantCost}. */
@SuppressWarnings("SystemOut") // These programs print their results.
final class Costs {
    private Costs() {}

    static long cpuNanos(ProcessHandle broker) {
        return broker.info().totalCpuDuration().orElseThrow().toNanos();
    }

    /** The broker's live objects after a full collection. */
    static long heapBytes(ProcessHandle broker) throws IOException {
        Process jcmd = new ProcessBuilder("jcmd", Long.toString(broker.pid()), "GC.class_histogram").start();
        String histogram = new String(jcmd.getInputStream().readAllBytes(), UTF_8).strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }

    /** Prints the median and the range of a value over all rounds. */
    static void print(String what, int rounds, IntToDoubleFunction ofRound) {
        double[] values =
                IntStream.range(0, rounds).mapToDouble(ofRound).sorted().toArray();
        System.out.printf(
                Locale.ROOT, "%.2f (%.2f to %.2f) %s%n", values[rounds / 2], values[0], values[rounds - 1], what);
    }
}
