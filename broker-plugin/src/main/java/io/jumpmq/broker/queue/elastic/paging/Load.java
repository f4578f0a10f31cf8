package io.jumpmq.broker.queue.elastic.paging;

import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.index.PositionList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The positions that one load reads from the log. Those of the same line are in ascending order. */
final class Load {
    private final long number;
    private final List<MessageLine> lines = new ArrayList<>();

    /** The line of each element of {@link #positions}. */
    private final List<MessageLine> lineAt = new ArrayList<>();

    private long[] positions = new long[64];

    Load(long number) {
        this.number = number;
    }

    int size() {
        return lineAt.size();
    }

    List<MessageLine> lines() {
        return lines;
    }

    MessageLine lineAt(int index) {
        return lineAt.get(index);
    }

    /** A copy of its positions from this index on. */
    long[] positionsFrom(int index) {
        return Arrays.copyOfRange(positions, index, size());
    }

    void addParts(MessageLine first, int depth) {
        addParts(first, depth, PositionList.NONE);
    }

    /**
     * Adds about {@code depth} of a shared line's next messages, but none above a position, and returns their number. Its
     * parts on disk get equal numbers as far as they have them, and {@code first} is among those that get any.
     */
    int addParts(MessageLine first, int depth, long last) {
        int before = size();
        Collection<MessageLine> all = first.shared().unparkedParts();
        List<MessageLine> parts = all.size() == 1 || depth == 1
                ? List.of(first)
                : Stream.concat(
                                Stream.of(first),
                                all.stream().filter(line -> line != first).limit(depth - 1))
                        .filter(this::lacks)
                        .sorted(Comparator.comparingInt(MessageLine::count))
                        .toList();
        for (int i = 0; i < parts.size(); i++) {
            add(parts.get(i), (before + depth - size()) / (parts.size() - i), last);
        }
        return size() - before;
    }

    void add(MessageLine line, int depth) {
        add(line, depth, PositionList.NONE);
    }

    /** Adds the first messages of a line up to a position, unless its head is in memory or already asked for. */
    void add(MessageLine line, int depth, long last) {
        if (lacks(line) && line.headPosition() <= last) {
            line.joinLoad(number);
            lines.add(line);
            if (size() + depth > positions.length) {
                positions = Arrays.copyOf(positions, 2 * (size() + depth));
            }
            int end = line.pagedOut().copy(positions, size(), size() + depth);
            while (size() < end && positions[size()] <= last) {
                lineAt.add(line);
            }
        }
    }

    private boolean lacks(MessageLine line) {
        return line.needsLoad() && !line.isInLoad(number);
    }
}
