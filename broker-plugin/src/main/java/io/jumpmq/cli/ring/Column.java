package io.jumpmq.cli.ring;

import static io.jumpmq.cli.ring.RingReport.percent;
import static io.jumpmq.cli.ring.RingReport.printable;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A column of an aligned table that has a row for each JSON document or record. */
record Column<T>(String title, boolean isNumeric, Function<T, String> cell) {
    static final String NONE = "-";

    static Column<JsonNode> name(String title, String field) {
        return new Column<>(title, false, row -> printable(row.path(field).asText(NONE)));
    }

    static Column<JsonNode> number(String title, String field) {
        return new Column<>(title, true, row -> row.path(field).asText());
    }

    static Column<JsonNode> share(String title, String field) {
        return new Column<>(
                title,
                true,
                row -> row.path(field).isNumber() ? percent(row.path(field).asDouble()) : NONE);
    }

    @SafeVarargs
    static <T> String table(Iterable<T> rows, Column<T>... columns) {
        List<StringBuilder> lines = new ArrayList<>();
        for (Column<T> column : columns) {
            List<String> cells = new ArrayList<>(List.of(column.title));
            rows.forEach(row -> cells.add(column.cell.apply(row)));
            int width = cells.stream().mapToInt(String::length).max().orElseThrow();
            for (int i = 0; i < cells.size(); i++) {
                if (i == lines.size()) {
                    lines.add(new StringBuilder());
                }
                String padding = " ".repeat(width - cells.get(i).length());
                lines.get(i)
                        .append(column.isNumeric ? padding + cells.get(i) : cells.get(i) + padding)
                        .append("  ");
            }
        }
        return lines.stream()
                .map(line -> line.toString().stripTrailing() + "\n")
                .collect(Collectors.joining());
    }
}
