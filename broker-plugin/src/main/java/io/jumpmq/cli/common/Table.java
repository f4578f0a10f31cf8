package io.jumpmq.cli.common;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Aligns rows of text. Each column is as wide as its widest cell, and no cell is shortened, because names often differ in
 * only one character. A heading is an ordinary row. Columns are numbered from 0.
 */
public final class Table {
    private final String separator;
    private final List<List<String>> rows = new ArrayList<>();
    private final Map<Integer, Integer> widths = new HashMap<>();
    private final BitSet rightAligned = new BitSet();

    /** A table with two spaces between its columns. */
    public Table() {
        this("  ");
    }

    public Table(String separator) {
        this.separator = separator;
    }

    public Table alignRight(int column) {
        rightAligned.set(column);
        return this;
    }

    /** Makes a column at least this wide. */
    public Table widen(int column, int width) {
        widths.merge(column, width, Math::max);
        return this;
    }

    public Table add(String... cells) {
        return add(List.of(cells));
    }

    public Table add(List<String> cells) {
        rows.add(cells);
        for (int column = 0; column < cells.size(); column++) {
            widen(column, cells.get(column).length());
        }
        return this;
    }

    public int width(int column) {
        return widths.getOrDefault(column, 0);
    }

    /** A line for each row. It ends with a line feed, and has no trailing spaces. */
    public List<String> lines() {
        return rows.stream().map(this::line).toList();
    }

    public String text() {
        return String.join("", lines());
    }

    private String line(List<String> cells) {
        StringJoiner line = new StringJoiner(separator);
        for (int column = 0; column < cells.size(); column++) {
            String cell = cells.get(column);
            String padding = " ".repeat(width(column) - cell.length());
            line.add(rightAligned.get(column) ? padding + cell : cell + padding);
        }
        return line.toString().stripTrailing() + "\n";
    }
}
