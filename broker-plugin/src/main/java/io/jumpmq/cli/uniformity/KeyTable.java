package io.jumpmq.cli.uniformity;

import io.jumpmq.cli.common.Keys;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.ring.RingReport;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/** Reads the keys and counts of a table, line by line. */
final class KeyTable {
    static final int NO_COLUMN = -1;

    private static final int MAX_ROW_LENGTH = 1 << 20;
    private static final long MAX_MESSAGES = 1_000_000_000_000_000L;

    /**
     * Matches a count. Spreadsheets write 50.0 and 9.5E+04. In 1.000 and 1,000 the separator is ambiguous, so they are
     * refused.
     */
    private static final Pattern COUNT =
            Pattern.compile("\\d{1,15}([.,]00?)?|\\d([.,]\\d{1,15})?[eE]\\+?(0?\\d|1[0-4])");

    private static final Pattern TOTAL = Pattern.compile("(?i)\\s*((grand )?total|sum)?:?\\s*");

    /** Where a table has its keys and counts. Columns are numbered from 0. */
    record Layout(TableShape shape, boolean hasHeader, int keyColumn, int countColumn) {}

    private final Layout layout;
    private final KeyFile.Taker taker;
    private final Keys.Notes notes;
    private final StringBuilder row = new StringBuilder();
    private long rowLine;
    private long messages;

    KeyTable(Layout layout, Keys.Notes notes, KeyFile.Taker taker) {
        this.layout = layout;
        this.notes = notes;
        this.taker = taker;
    }

    void add(long line, String text) throws IOException {
        if (line <= layout.shape.firstLine() + 1 && layout.hasHeader) {
            return;
        }
        boolean continues = !row.isEmpty();
        if (!continues && layout.shape.skips(text)) {
            return;
        }
        rowLine = continues ? rowLine : line;
        row.append(text);
        if (!continues || text.contains("\"")) {
            List<String> cells = layout.shape.split(row.toString());
            if (cells != null) {
                row.setLength(0);
                take(cells);
                return;
            } else if (layout.shape.split(row + "\"") == null) {
                throw invalid("has text after a closing quote; write a quote within a cell twice");
            }
        }
        if (row.append('\n').length() > MAX_ROW_LENGTH) {
            throw invalid("opens a quote that does not end within " + MAX_ROW_LENGTH + " characters");
        }
    }

    void end() {
        if (!row.isEmpty()) {
            throw invalid("opens a quote that never ends");
        }
    }

    private void take(List<String> cells) throws IOException {
        if (TableShape.filled(cells) == 0) {
            return;
        } else if (cells.size() != layout.shape.width()) {
            throw invalid("has " + cells.size() + " columns instead of " + layout.shape.width()
                    + "; quote the cells that contain a " + layout.shape.delimiter() + ", or remove the line");
        }
        String key = cells.get(layout.keyColumn);
        long count = layout.countColumn == NO_COLUMN ? 1 : count(cells.get(layout.countColumn));
        if (count > 1 && count == messages && TOTAL.matcher(key).matches()) {
            notes.add(rowLine, "is the sum of the counts above it, and is skipped");
            return;
        }
        messages += count;
        if (messages > MAX_MESSAGES) {
            throw invalid("takes the sum of the counts above " + MAX_MESSAGES);
        }
        byte[] bytes = notes.bytesOf(rowLine, key);
        if (count > 0) {
            taker.take(bytes, 0, bytes.length, count);
        }
    }

    private long count(String cell) {
        if (!COUNT.matcher(cell.strip()).matches()) {
            throw invalid("has the count '" + RingReport.label(cell)
                    + "'; write a whole number without separators, or check --count-column and --header");
        }
        return Math.round(Double.parseDouble(cell.replace(',', '.')));
    }

    private UsageException invalid(String problem) {
        return new UsageException("line " + rowLine + " " + problem + " (--plain reads each whole line as a key)");
    }
}
