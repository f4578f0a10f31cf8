package io.jumpmq.stats.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The outcome of the whole suite, as a table for the terminal and as one HTML page. */
record Summary(List<Row> rows) {
    private static final List<String> TITLES = List.of("test", "cases", "smallest p", "bound", "result");

    private static final String PAGE = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>JumpMQ's chi-squared suite: %1$s</title>
            <style>
              :root { color-scheme: light dark; }
              body { font: 15px/1.5 system-ui, sans-serif; max-width: 70rem; margin: 2rem auto; padding: 0 1rem; }
              table { border-collapse: collapse; display: block; overflow-x: auto; }
              th, td { padding: .2rem .7rem; border-bottom: 1px solid #8884; text-align: right; white-space: nowrap; }
              th:first-child, td:first-child { text-align: left; }
              .PASS { color: #2a8a46; } .FAIL { color: #d9403a; font-weight: bold; }
              .charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(18rem, 1fr)); gap: 1rem; }
              figure { margin: 0; }
              svg { width: 100%%; font-size: 11px; fill: currentColor; }
              .band { fill: #8883; } .within { fill: #3b7dd8; } .outside { fill: #d9403a; } .axis { stroke: #888; }
            </style>
            <h1>JumpMQ's chi-squared suite: <span class="%1$s">%1$s</span></h1>
            <p>A test with cases fails if its smallest p-value is not above its bound (Holm's method).</p>
            <table>
            %2$s</table>
            %3$s</html>
            """;

    /** One test, with the reports that it has published. */
    record Row(String method, boolean passed, List<UniformityResults> reports) {
        private List<String> cells() {
            List<String> cells = new ArrayList<>(List.of(sentence()));
            cells.addAll(reports.stream()
                    .flatMap(report -> report.cases().stream())
                    .findFirst()
                    .map(cases ->
                            List.of(Integer.toString(cases.count()), number(cases.smallestP()), number(cases.bound())))
                    .orElse(List.of("", "", "")));
            cells.add(result(passed));
            return cells;
        }

        /** A test method's name is a sentence without spaces. */
        private String sentence() {
            return method.replaceAll("(?<=[a-zA-Z])(?=[0-9])|(?=[A-Z])", " ")
                    .strip()
                    .toLowerCase(Locale.ROOT);
        }

        private boolean hasCases() {
            return reports.stream().anyMatch(report -> report.cases().isPresent());
        }
    }

    Summary {
        rows = rows.stream()
                .sorted(Comparator.comparing(Row::hasCases).thenComparing(Row::method))
                .toList();
    }

    private static String number(double p) {
        return String.format(Locale.ROOT, p < 0.001 ? "%.1e" : "%.3f", p);
    }

    private static String result(boolean passed) {
        return passed ? "PASS" : "FAIL";
    }

    String table() {
        int width = rows.stream().mapToInt(row -> row.sentence().length()).max().orElse(1);
        String format = "%-" + width + "s  %5s  %10s  %7s  %s\n";
        return format.formatted(TITLES.toArray())
                + rows.stream()
                        .map(row -> format.formatted(row.cells().toArray()))
                        .collect(Collectors.joining());
    }

    String page() {
        StringBuilder table = new StringBuilder("<tr><th>" + String.join("<th>", TITLES) + "\n");
        for (Row row : rows) {
            List<String> cells = row.cells().stream().map(Chart::escape).toList();
            table.append("<tr><td>%s<td class=\"%s\">%2$s\n"
                    .formatted(String.join("<td>", cells.subList(0, cells.size() - 1)), result(row.passed)));
        }
        return PAGE.formatted(result(rows.stream().allMatch(Row::passed)), table, charts());
    }

    private String charts() {
        StringBuilder html = new StringBuilder();
        for (Chart.Kind kind : Chart.Kind.values()) {
            String figures = rows.stream()
                    .flatMap(row -> row.reports.stream())
                    .flatMap(report -> report.charts().stream())
                    .filter(chart -> chart.kind() == kind)
                    .map(Chart::html)
                    .collect(Collectors.joining());
            if (!figures.isEmpty()) {
                html.append("<h2>%s</h2>\n<p>%s</p>\n<div class=\"charts\">\n%s</div>\n"
                        .formatted(kind.heading, kind.explanation, figures));
            }
        }
        return html.toString();
    }
}
