package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.elastic.lines.UnsortedLine;
import io.jumpmq.broker.queue.stats.KeyChangeFigures;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Follows the messages from before the latest change of a queue's key or tenant, until they are sorted or settled. */
final class EarlierMessages {
    private final UnsortedLine unsorted;
    private final Set<Long> unsettled = new HashSet<>(0);
    private long end;
    private boolean isSorting;

    EarlierMessages(UnsortedLine unsorted) {
        this.unsorted = unsorted;
    }

    /** Notes the position at which the change took effect. */
    void endAt(long position) {
        end = position;
    }

    boolean include(long position) {
        return position < end;
    }

    /** Notes a delivery that was unsettled at the change. */
    void held(long position) {
        unsettled.add(position);
    }

    void settled(long position) {
        if (!unsettled.isEmpty()) {
            unsettled.remove(position);
        }
    }

    /** Follows the beginning of the sorting, and each step of it. */
    void sorted() {
        isSorting = include(unsorted.headPosition());
    }

    /** Null if nothing is left to do. Any thread may call it, and the values may be slightly stale. */
    @Nullable KeyChangeFigures figures() {
        int left = isSorting ? unsorted.count() : 0;
        return left == 0 && unsettled.isEmpty() ? null : new KeyChangeFigures(unsettled.size(), left);
    }
}
