package io.jumpmq.broker.exchange;

import java.util.Arrays;

/**
 * The fewest and the most words that a set of topic patterns can match. It counts the patterns of each length, so the
 * bounds stay exact when one is removed. One thread changes it, and any thread may read the bounds.
 */
final class PatternLengths {
    private static final int[] NONE = {};

    /** Pairs of a {@link #shape} and the number of patterns that have it. Most trie nodes have a single pair. */
    private int[] counts = NONE;

    private volatile int fewest = Integer.MAX_VALUE;
    private volatile int most = -1;

    /**
     * Describes a pattern by one number.
     *
     * @param words the number of its words other than {@code #}
     * @param isOpen whether it has a {@code #}, and so matches any number of further words
     */
    static int shape(int words, boolean isOpen) {
        return 2 * words + (isOpen ? 1 : 0);
    }

    int fewest() {
        return fewest;
    }

    int most() {
        return most;
    }

    boolean isEmpty() {
        return most < 0;
    }

    boolean allow(int words) {
        return fewest <= words && words <= most;
    }

    void add(int shape) {
        int at = indexOf(shape);
        if (at == counts.length) {
            counts = Arrays.copyOf(counts, at + 2);
            counts[at] = shape;
            updateBounds();
        }
        counts[at + 1]++;
    }

    /** Removes a pattern that was added. */
    void remove(int shape) {
        int at = indexOf(shape);
        if (--counts[at + 1] == 0) {
            int last = counts.length - 2;
            System.arraycopy(counts, last, counts, at, 2);
            counts = Arrays.copyOf(counts, last);
            updateBounds();
        }
    }

    private int indexOf(int shape) {
        int at = 0;
        while (at < counts.length && counts[at] != shape) {
            at += 2;
        }
        return at;
    }

    private void updateBounds() {
        int lowest = Integer.MAX_VALUE;
        int highest = -1;
        for (int at = 0; at < counts.length; at += 2) {
            int words = counts[at] / 2;
            boolean isOpen = counts[at] % 2 == 1;
            lowest = Math.min(lowest, words);
            highest = Math.max(highest, isOpen ? Integer.MAX_VALUE : words);
        }
        fewest = lowest;
        most = highest;
    }
}
