package io.jumpmq.bench.report;

import static java.util.stream.Collectors.joining;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/**
 * The result of one run of one benchmark workload.
 *
 * @param subject what was measured: a broker's name, or the size of the workload when sizes are compared
 * @param figures the measured values; empty if the run ended with an error
 */
public record Outcome(int round, String subject, String workload, Map<Figure, Double> figures) {
    private static final String FAILED = "FAILED";

    public Outcome {
        Map<Figure, Double> sorted = new EnumMap<>(Figure.class);
        sorted.putAll(figures);
        sorted.forEach((figure, value) -> {
            if (!figure.allows(value)) {
                throw new IllegalArgumentException(figure + " is " + value + ", so nothing was measured");
            }
        });
        figures = Collections.unmodifiableMap(sorted);
    }

    /** Whether the run measured nothing, or lost a message. */
    public boolean failed() {
        return figures.isEmpty() || figures.getOrDefault(Figure.LOST, 0.0) > 0;
    }

    /** This outcome as a line of a results file. */
    public String line() {
        String values = figures.entrySet().stream()
                .map(entry -> String.format(Locale.ROOT, "%s=%.3f", entry.getKey(), entry.getValue()))
                .collect(joining(" "));
        return String.join("\t", Integer.toString(round), subject, workload, figures.isEmpty() ? FAILED : values);
    }

    static Outcome parse(String line) {
        String[] fields = line.split("\t", -1);
        if (fields.length != 4) {
            throw new IllegalArgumentException("expected round, subject, workload and figures, but found: " + line);
        }
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        if (!fields[3].equals(FAILED)) {
            for (String pair : fields[3].split(" ", -1)) {
                int equals = pair.indexOf('=');
                figures.put(Figure.valueOf(pair.substring(0, equals)), Double.valueOf(pair.substring(equals + 1)));
            }
        }
        return new Outcome(Integer.parseInt(fields[0]), fields[1], fields[2], figures);
    }
}
