package io.jumpmq.cli.ring;

import static io.jumpmq.cli.ring.RingReport.printable;
import static io.jumpmq.text.Amounts.percent;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A column of a {@link Table} that has a row for each JSON document or record. */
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
        Table table = new Table();
        List<Column<T>> all = new ArrayList<>();
        for (Column<T> column : columns) {
            if (column.isNumeric) {
                table.alignRight(all.size());
            }
            all.add(column);
        }
        table.add(all.stream().map(Column::title).toList());
        rows.forEach(row ->
                table.add(all.stream().map(column -> column.cell.apply(row)).toList()));
        return table.text();
    }
}
