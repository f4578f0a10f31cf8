package io.jumpmq.bench.report;

import static io.jumpmq.bench.report.Numbers.format;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A Markdown table of the share of JumpMQ's CPU of each thread, or group of threads, that uses at least 1 %.
 *
 * <p>A single thread can use at most one core, so one with a
 * share of 1/n limits the node to n busy cores. The numbers of event loops and of G1's workers grow with the cores, so
 * they set no limit. The JIT compilers' work ends after the warm-up, so the shares leave it out.
 */
public record ThreadTable(Results results) {
    private static final String PREFIX = "thread ";
    private static final String LOOPS = "event loops";
    private static final String COLLECTOR = "collector";
    private static final String COMPILERS = "JIT compilers";
    private static final double SMALLEST_SHARE = 0.01;

    /**
     * Groups of threads that used less CPU per message than this are left out, because a results file has only three
     * decimals.
     */
    private static final double SMALLEST_MICROS = 0.001;

    /**
     * Converts one run's CPU microseconds per message, given by thread name, to one {@link Outcome} for each group of
     * threads.
     */
    public static List<Outcome> outcomes(int round, String workload, Map<String, Double> micros) {
        Map<String, Double> groups = new TreeMap<>();
        micros.forEach((thread, value) -> groups.merge(group(thread), value, Double::sum));
        return groups.entrySet().stream()
                .filter(group -> group.getValue() >= SMALLEST_MICROS)
                .map(group ->
                        new Outcome(round, PREFIX + group.getKey(), workload, Map.of(Figure.CPU, group.getValue())))
                .toList();
    }

    private static String group(String thread) {
        if (thread.startsWith("jumpmq-loop")) {
            return LOOPS;
        } else if (thread.matches("(GC|G1) .*#.*")) {
            return COLLECTOR;
        }
        return thread.contains("Compiler") ? COMPILERS : "`" + thread + "`";
    }

    /** The table, with means over the rounds; empty if no thread was measured. */
    public String markdown() {
        Map<String, List<Outcome>> workloads = results.outcomes().stream()
                .filter(outcome -> outcome.subject().startsWith(PREFIX))
                .collect(Collectors.groupingBy(Outcome::workload, LinkedHashMap::new, Collectors.toList()));
        if (workloads.isEmpty()) {
            return "";
        }
        return "\n| Workload | JumpMQ's thread | CPU, µs | Share, % | Bound, cores | Bound, per second |\n"
                + "|---|---|--:|--:|--:|--:|\n"
                + workloads.values().stream().map(ThreadTable::rows).collect(Collectors.joining());
    }

    private static String rows(List<Outcome> outcomes) {
        long rounds = outcomes.stream().map(Outcome::round).distinct().count();
        Map<String, Double> micros = new TreeMap<>();
        for (Outcome outcome : outcomes) {
            micros.merge(
                    outcome.subject().substring(PREFIX.length()),
                    outcome.figures().get(Figure.CPU) / rounds,
                    Double::sum);
        }
        double total = micros.values().stream().reduce(0.0, Double::sum) - micros.getOrDefault(COMPILERS, 0.0);
        return micros.entrySet().stream()
                .filter(thread -> thread.getValue() >= SMALLEST_SHARE * total)
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(thread -> cells(thread.getKey(), thread.getValue(), total))
                .collect(Collectors.joining(" |\n|  | ", "| " + outcomes.get(0).workload() + " | ", " |\n"));
    }

    private static String cells(String thread, double micros, double total) {
        boolean bounds = !List.of(LOOPS, COLLECTOR, COMPILERS).contains(thread);
        return String.join(
                " | ",
                thread,
                format(micros),
                thread.equals(COMPILERS) ? "" : format(100 * micros / total),
                bounds ? format(total / micros) : "",
                bounds ? format(1e6 / micros) : "");
    }
}
