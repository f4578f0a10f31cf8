package io.jumpmq.management.stats;

import java.util.Arrays;

/**
 * The history of a fixed group of numbers, such as one queue's counters. It stores a row only when one of them changes,
 * with the time and the new values. Not thread-safe.
 */
final class Changes {
    /** The length of a row: a time and the values. */
    private final int width;

    /** The rows, the oldest first. */
    private long[] rows;

    private int count;

    Changes(long atMillis, long... values) {
        this.width = 1 + values.length;
        this.rows = new long[width];
        add(atMillis, values);
    }

    int bytes() {
        return rows.length * Long.BYTES;
    }

    boolean isFull() {
        return count * width == rows.length;
    }

    /** How many bytes {@link #grow} adds. */
    int bytesToGrow() {
        return (1 + count / 4) * width * Long.BYTES;
    }

    void grow() {
        rows = Arrays.copyOf(rows, rows.length + bytesToGrow() / Long.BYTES);
    }

    boolean endsWith(long... values) {
        return Arrays.equals(rows, (count - 1) * width + 1, count * width, values, 0, values.length);
    }

    /** Appends a change. If the array is full, the oldest change is dropped. */
    void add(long atMillis, long... values) {
        if (isFull()) {
            remove(0);
        }
        rows[count * width] = atMillis;
        System.arraycopy(values, 0, rows, count * width + 1, values.length);
        count++;
    }

    /**
     * Reduces the resolution of the changes up to {@code untilMillis}. It keeps the first change, and the last change
     * in each interval of {@code stepMillis}.
     */
    void thin(long untilMillis, long stepMillis) {
        for (int row = lastRowAt(untilMillis); row > 1; row--) {
            if (Math.floorDiv(millis(row) - 1, stepMillis) == Math.floorDiv(millis(row - 1) - 1, stepMillis)) {
                remove(row - 1);
            }
        }
    }

    /** Keeps only what is needed to know the values from this time on. */
    void dropBefore(long atMillis) {
        while (count > 1 && millis(1) <= atMillis) {
            remove(0);
        }
    }

    private void remove(int row) {
        count--;
        System.arraycopy(rows, (row + 1) * width, rows, row * width, (count - row) * width);
    }

    long firstMillis() {
        return millis(0);
    }

    private long millis(int row) {
        return rows[row * width];
    }

    /** The value that one of the numbers had at the given time, which must not be before {@link #firstMillis}. */
    long valueAt(long atMillis, int number) {
        return rows[lastRowAt(atMillis) * width + 1 + number];
    }

    private int lastRowAt(long atMillis) {
        int row = count - 1;
        while (row > 0 && millis(row) > atMillis) {
            row--;
        }
        return row;
    }
}
