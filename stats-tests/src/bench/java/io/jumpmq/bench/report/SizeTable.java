package io.jumpmq.bench.report;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** A {@link Table} with one line for each operation, and three columns for each number of queues. */
public record SizeTable(Table table) {
    private static final String SEPARATOR = " queues: ";
    private static final double GOAL = 0.5;

    /** The name under which the results keep an operation at one size. */
    public static String workload(int queues, String operation) {
        return String.format(Locale.ROOT, "%,d", queues) + SEPARATOR + operation;
    }

    public String markdown() {
        Set<String> sizes = new LinkedHashSet<>();
        Map<String, Map<String, String>> operations = new LinkedHashMap<>();
        for (Row row : table.results().compare(table.reference(), table.subject())) {
            String[] name = row.workload().split(SEPARATOR, 2);
            sizes.add(name[0]);
            operations.computeIfAbsent(name[1], key -> new LinkedHashMap<>()).put(name[0], Table.cells(row));
        }
        StringBuilder text = new StringBuilder(table.introduction()).append("\n| Operation |");
        sizes.forEach(size ->
                text.append(" " + size + SEPARATOR + table.reference() + " | " + table.subject() + " | Ratio |"));
        text.append("\n|---|" + "--:|--:|--:|".repeat(sizes.size()) + "\n");
        operations.forEach((operation, cells) -> {
            text.append("| " + operation + " |");
            sizes.forEach(size -> text.append(" " + cells.getOrDefault(size, " |  | ") + " |"));
            text.append('\n');
        });
        return text + summary() + table.failures();
    }

    private String summary() {
        List<Double> ratios = table.rows().stream()
                .filter(row -> row.figure() == Figure.CPU)
                .map(Row::ratio)
                .toList();
        return String.format(
                Locale.ROOT,
                "\nRatios of CPU time: %d in all, %d at most %.1f, and %d above 1.\n",
                ratios.size(),
                ratios.stream().filter(ratio -> ratio <= GOAL).count(),
                GOAL,
                ratios.stream().filter(ratio -> ratio > 1).count());
    }
}
