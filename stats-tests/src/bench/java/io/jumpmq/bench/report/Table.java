package io.jumpmq.bench.report;

import static io.jumpmq.bench.report.Numbers.format;
import static io.jumpmq.bench.report.Numbers.median;

import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** A Markdown table that compares a measured broker (the subject) with a reference. */
public record Table(Results results, String reference, String subject) {
    private static final double TOLERATED_LOSS = 0.03;

    /** The rows for which the ratio of subject to reference can be computed. */
    public List<Row> rows() {
        return results.compare(reference, subject).stream()
                .filter(Row::hasRatio)
                .toList();
    }

    /**
     * The Markdown text: the number of repetitions, the conditions of the run, the table, and every failed run of
     * either broker.
     */
    public String markdown() {
        List<Row> rows = results.compare(reference, subject);
        int rounds = rounds();
        StringBuilder text = new StringBuilder(introduction());
        if (!rows.isEmpty()) {
            text.append("\n| Workload | Figure | " + reference + " | " + subject + " | Ratio |\n");
            text.append("|---|---|--:|--:|--:|\n");
        }
        String previous = "";
        for (Row row : rows) {
            String cells = String.join(
                    " | ",
                    row.workload().equals(previous) ? "" : row.workload(),
                    row.figure().label + (row.rounds() < rounds ? " (" + rounds(row.rounds()) + ")" : ""),
                    cells(row));
            text.append("| " + cells + " |\n");
            previous = row.workload();
        }
        return text + failures();
    }

    String introduction() {
        return "Medians of " + rounds(rounds()) + ". " + results.conditions() + "\n";
    }

    /** The row's two values and their ratio. */
    static String cells(Row row) {
        return String.join(" | ", cell(row.references()), cell(row.subjects()), row.hasRatio() ? ratio(row) : "");
    }

    String failures() {
        StringBuilder text = new StringBuilder();
        for (Outcome outcome : results.outcomes()) {
            if (outcome.failed() && List.of(reference, subject).contains(outcome.subject())) {
                text.append("\n**Failed** in round " + outcome.round() + " for " + outcome.subject() + ": "
                        + outcome.workload() + ".\n");
            }
        }
        return text.toString();
    }

    /** A line for each row in which the subject is more than 3 % worse than the reference. */
    public List<String> regressions() {
        return rows().stream()
                .filter(row -> row.loss() > TOLERATED_LOSS)
                .map(row -> String.format(
                        Locale.ROOT, "%.0f %% worse: %s: %s", 100 * row.loss(), row.workload(), row.figure().label))
                .toList();
    }

    /**
     * Formats the median of a measurement's repetitions. It adds the worst value if the median would hide it: when the
     * median is zero, or when the worst run exceeded the time limit.
     */
    private static String cell(List<Double> values) {
        if (values.isEmpty()) {
            return "not measured";
        }
        double median = median(values);
        double highest = Collections.max(values);
        boolean hidesHighest = highest > median && (median == 0 || Double.isInfinite(highest));
        return value(median) + (hidesHighest ? " (worst: " + value(highest) + ")" : "");
    }

    private static String value(double value) {
        return Double.isInfinite(value) ? "over the limit" : format(value);
    }

    private int rounds() {
        return results.compare(reference, subject).stream()
                .mapToInt(Row::rounds)
                .max()
                .orElse(0);
    }

    private static String rounds(int count) {
        return count + (count == 1 ? " round" : " rounds");
    }

    private static String ratio(Row row) {
        List<Double> ratios = row.ratios();
        String range = " (" + format(Collections.min(ratios)) + "–" + format(Collections.max(ratios)) + ")";
        return format(row.ratio()) + (row.rounds() > 1 ? range : "");
    }
}
