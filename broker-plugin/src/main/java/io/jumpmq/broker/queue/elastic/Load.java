package io.jumpmq.broker.queue.elastic;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The positions that one load of an elastic queue reads from the log. Those of the same line are in ascending order. */
final class Load {
    final List<MessageLine> lines = new ArrayList<>();

    /** The line of each position. */
    final List<MessageLine> lineAt = new ArrayList<>();

    /** The members that wait for it, each with the index of its first position. */
    final Map<ElasticMember, Integer> starts = new LinkedHashMap<>();

    private final long number;
    private long[] positions = new long[64];

    Load(long number) {
        this.number = number;
    }

    int size() {
        return lineAt.size();
    }

    long[] positions() {
        return Arrays.copyOf(positions, size());
    }

    boolean has(MessageLine line) {
        return line.lastLoad == number;
    }

    /**
     * Adds about {@code depth} of a shared line's next messages to this load, beginning with its part {@code first}. They
     * come in equal numbers from the line itself and from the lines of its keys that are not parked.
     */
    void add(SharedLine shared, MessageLine first, int depth) {
        KeyLines keys = shared.keys;
        int part = keys == null ? depth : Math.max(1, depth / keys.turns.size());
        add(first, part);
        if (keys != null && depth > 1) {
            keys.turns.stream().limit(depth).forEach(line -> add(line, part));
        }
    }

    /** Adds the first messages of a line, unless its head is in memory or already asked for. */
    void add(MessageLine line, int depth) {
        if (!has(line) && line.needsLoad()) {
            add(line, depth, PositionLine.NONE);
        }
    }

    /** Adds at most {@code depth} of a line's paged-out messages below a position. */
    void add(MessageLine line, int depth, long below) {
        line.lastLoad = number;
        lines.add(line);
        if (size() + depth > positions.length) {
            positions = Arrays.copyOf(positions, 2 * (size() + depth));
        }
        for (int end = line.pagedOut.copy(positions, size(), size() + depth, below); size() < end; ) {
            lineAt.add(line);
        }
    }

    /** Puts the positions in ascending order, in which the log finds them fastest. They must lie close together. */
    void sort(long lowest, int span) {
        MessageLine[] byPosition = new MessageLine[span];
        for (int i = 0; i < size(); i++) {
            byPosition[(int) (positions[i] - lowest)] = lineAt.get(i);
        }
        lineAt.clear();
        for (int i = 0; i < span; i++) {
            if (byPosition[i] != null) {
                positions[size()] = lowest + i;
                lineAt.add(byPosition[i]);
            }
        }
    }
}
