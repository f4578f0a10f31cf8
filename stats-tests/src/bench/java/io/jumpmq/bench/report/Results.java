package io.jumpmq.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The results of the latest run of one part of the benchmark suite.
 *
 * @param conditions a sentence that names the machine, the versions and the date
 */
public record Results(String conditions, List<Outcome> outcomes) {
    private static final String COMMENT = "# ";

    public static Results parse(List<String> lines) {
        return new Results(
                lines.get(0).substring(COMMENT.length()),
                lines.stream().skip(1).map(Outcome::parse).toList());
    }

    public List<String> lines() {
        return Stream.concat(Stream.of(COMMENT + conditions), outcomes.stream().map(Outcome::line))
                .toList();
    }

    /**
     * Returns the table rows that compare two brokers, or two sizes of a workload. There is one row for each workload
     * and measured quantity. A row uses only the repetitions in which both sides were measured, and is left out if
     * there are none. If one side was never measured, the row has all values of the other side.
     */
    public List<Row> compare(String reference, String subject) {
        List<Row> rows = new ArrayList<>();
        for (String workload :
                outcomes.stream().map(Outcome::workload).distinct().toList()) {
            for (Figure figure : Figure.values()) {
                Map<Integer, Double> references = byRound(reference, workload, figure);
                Map<Integer, Double> subjects = byRound(subject, workload, figure);
                if (!references.isEmpty() && !subjects.isEmpty()) {
                    references.keySet().retainAll(subjects.keySet());
                    subjects.keySet().retainAll(references.keySet());
                }
                if (!references.isEmpty() || !subjects.isEmpty()) {
                    rows.add(new Row(
                            workload, figure, List.copyOf(references.values()), List.copyOf(subjects.values())));
                }
            }
        }
        return rows;
    }

    private Map<Integer, Double> byRound(String subject, String workload, Figure figure) {
        Map<Integer, Double> values = new TreeMap<>();
        for (Outcome outcome : outcomes) {
            Double value = outcome.figures().get(figure);
            if (value != null
                    && outcome.subject().equals(subject)
                    && outcome.workload().equals(workload)) {
                values.put(outcome.round(), value);
            }
        }
        return values;
    }
}
