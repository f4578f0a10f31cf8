package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * The paged-out messages of a {@link PagedSequence} that later ones have overtaken during a {@link KeyWait}. They cannot be
 * among its {@link PagedPositions}: those would take a range and a load for each message, and mark it as redelivered.
 */
final class OvertakenPositions {
    private final PositionList positions = new PositionList();

    // The highest position that has been set aside, and the highest of those that may have been delivered before.
    private long last = -1;
    private long seen = -1;

    void noteSetAside(QueueEntry entry) {
        last = Math.max(last, entry.position());
        seen = entry.redelivered() ? Math.max(seen, entry.position()) : seen;
    }

    /** Whether a message belongs here when it is paged out. */
    boolean accepts(QueueEntry entry) {
        return entry.position() <= last && !entry.redelivered();
    }

    boolean mayHaveBeenDelivered(long position) {
        return position <= seen;
    }

    PositionList positions() {
        return positions;
    }

    /** Adds positions that may lie between its own. */
    void merge(PositionList added) {
        if (positions.size() == 0 || positions.last() < added.first()) {
            positions.takeFrom(added);
        } else {
            long[] all = LongStream.concat(positions.stream(), added.stream()).toArray();
            Arrays.sort(all);
            positions.clear();
            Arrays.stream(all).forEach(positions::add);
        }
    }

    /** The lowest positions, at most this many. */
    long[] first(int count) {
        long[] first = new long[Math.min(count, positions.size())];
        positions.copy(first, 0, first.length);
        return first;
    }
}
