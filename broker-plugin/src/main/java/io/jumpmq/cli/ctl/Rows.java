package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.jumpmq.cli.common.OutputOptions.Style;
import io.jumpmq.cli.common.Table;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The columns and rows of a listing, printable in rabbitmqctl's formats. */
record Rows(List<String> columns, List<List<JsonNode>> rows) {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    /** The characters that spreadsheets read as the start of a formula, including their full-width forms. */
    private static final Pattern FORMULA = Pattern.compile("\\h*[=+\\-@\uFF1D\uFF0B\uFF0D\uFF20]");

    private static final Pattern NUMBER = Pattern.compile("-\\d+(\\.\\d+)?");

    /** Creates a row for each document, from the fields that are named like the columns. */
    static Rows of(List<String> columns, Iterable<JsonNode> documents) {
        List<List<JsonNode>> rows = new ArrayList<>();
        documents.forEach(
                document -> rows.add(columns.stream().map(document::path).toList()));
        return new Rows(columns, rows);
    }

    String in(Style style, boolean headers) {
        return switch (style) {
            case text -> aligned(headers);
            case table -> tabbed(headers);
            case json -> json();
            case csv -> csv(headers);
            case pretty_table -> framed();
        };
    }

    private String aligned(boolean headers) {
        return cells(new Table(), List.of()).lines().stream()
                .skip(headers && !rows.isEmpty() ? 0 : 1)
                .collect(Collectors.joining());
    }

    /** Adds the headings and the rows to a table, each followed by the cells {@code end}. */
    private Table cells(Table table, List<String> end) {
        Stream.concat(
                        Stream.of(columns.stream()),
                        rows.stream().map(row -> row.stream().map(Rows::cell)))
                .forEach(cells -> table.add(Stream.concat(cells, end.stream()).toList()));
        return table;
    }

    /** The tab-separated format, for scripts. */
    String tabbed(boolean headers) {
        StringBuilder text = new StringBuilder();
        if (headers && !rows.isEmpty()) {
            text.append(String.join("\t", columns)).append('\n');
        }
        for (List<JsonNode> row : rows) {
            text.append(String.join("\t", row.stream().map(Rows::cell).toList()))
                    .append('\n');
        }
        return text.toString();
    }

    /** The CSV format of RFC 4180, with every field quoted. */
    String csv(boolean headers) {
        StringBuilder text = new StringBuilder();
        if (headers) {
            text.append(csv(columns));
        }
        rows.forEach(row -> text.append(csv(row.stream().map(Rows::inertCell).toList())));
        return text.toString();
    }

    /**
     * A cell's text for CSV. Text that a spreadsheet would run as a formula gets a leading apostrophe; numbers stay
     * unchanged.
     */
    private static String inertCell(JsonNode value) {
        String cell = value.isTextual() ? escapeControls(value.textValue()) : cell(value);
        return FORMULA.matcher(cell).lookingAt()
                        && !value.isNumber()
                        && !NUMBER.matcher(cell).matches()
                ? "'" + cell
                : cell;
    }

    private static String csv(List<String> fields) {
        return String.join(
                        ",",
                        fields.stream()
                                .map(field -> '"' + field.replace("\"", "\"\"") + '"')
                                .toList())
                + "\n";
    }

    String json() {
        List<String> documents = new ArrayList<>();
        for (List<JsonNode> row : rows) {
            Map<String, JsonNode> document = new LinkedHashMap<>();
            for (int i = 0; i < columns.size(); i++) {
                document.put(columns.get(i), row.get(i));
            }
            documents.add(text(document));
        }
        return documents.isEmpty() ? "[]\n" : "[\n" + String.join("\n,", documents) + "\n]\n";
    }

    /** The human-readable format, with a frame. */
    String framed() {
        Table table = cells(new Table(" │ "), List.of("")); // The separator before the empty cell closes the frame.
        return table.lines().stream()
                .map(line -> "│ " + line)
                .collect(Collectors.joining(
                        rule(table, "├", "┼", "┤"), rule(table, "┌", "┬", "┐"), rule(table, "└", "┴", "┘")));
    }

    private String rule(Table table, String left, String between, String right) {
        return IntStream.range(0, columns.size())
                .mapToObj(column -> "─".repeat(table.width(column) + 2))
                .collect(Collectors.joining(between, left, right + "\n"));
    }

    /** A value as rabbitmqctl prints it: a table as {@code [{"key",value}]}, a list of names as {@code [a, b]}. */
    static String cell(JsonNode value) {
        if (value instanceof MissingNode || value.isNull()) {
            return "";
        } else if (value.isObject()) {
            List<String> fields = new ArrayList<>();
            value.properties()
                    .forEach(field -> fields.add("{" + text(field.getKey()) + "," + nested(field.getValue()) + "}"));
            return "[" + String.join(",", fields) + "]";
        } else if (value.isArray()) {
            List<String> items = new ArrayList<>();
            value.forEach(item -> items.add(item.isTextual() ? printable(item.textValue()) : nested(item)));
            return "[" + String.join(", ", items) + "]";
        }
        return printable(value.asText());
    }

    private static String nested(JsonNode value) {
        return value.isContainerNode() ? cell(value) : value.toString();
    }

    /** Escapes control characters, so that a name cannot break its line or control the terminal. */
    static String printable(String text) {
        return escapeControls(text.replace("\\", "\\\\"));
    }

    private static String escapeControls(String text) {
        return text.replace("\t", "\\t").replace("\n", "\\n").replaceAll("\\p{Cc}", "\uFFFD");
    }

    private static String text(Object value) {
        try {
            return MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }
}
