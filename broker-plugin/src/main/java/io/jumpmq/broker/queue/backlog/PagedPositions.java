package io.jumpmq.broker.queue.backlog;

import java.util.Map;
import java.util.TreeMap;

/**
 * The positions of the messages that a {@link PagedSequence} has paged out, as ranges. There are two kinds of range:
 *
 * <ul>
 * <li>The <i>tail</i> covers the messages that have never been delivered. It may have gaps: the log knows which
 *     positions in it hold a ready message of the sequence's priorities, and all of those are paged out.
 * <li>A <i>run</i> grows only by adjacent positions that hold paged-out messages. Requeued messages are recorded in
 *     runs, because they may lie between messages that are not paged out, such as unacknowledged ones. A run has gaps
 *     only if it was once part of the tail. All runs precede the tail.
 * </ul>
 */
final class PagedPositions {
    /** The value of {@link #first} when nothing is paged out. */
    static final long NONE = Long.MAX_VALUE;

    /** Maps the first position of each run to its last. */
    private final TreeMap<Long, Long> runs = new TreeMap<>();

    private long tailFirst = NONE;
    private long tailLast = -1;
    private long first = NONE;

    /** The start of the first range: no paged-out message has a lower position. */
    long first() {
        return first;
    }

    /** The end of the first range. */
    long endOfFirst() {
        return isFirstRun() ? runs.firstEntry().getValue() : tailLast;
    }

    /** Whether the first range is a run, and not the tail. */
    boolean isFirstRun() {
        return !runs.isEmpty();
    }

    /** The start of the tail; {@link #NONE} without one. */
    long tailFirst() {
        return tailFirst;
    }

    void addToTail(long position) {
        tailFirst = Math.min(tailFirst, position);
        tailLast = Math.max(tailLast, position);
        first = Math.min(first, position);
    }

    void addExactly(long position) {
        Map.Entry<Long, Long> before = runs.floorEntry(position);
        Long endAfter = runs.remove(position + 1);
        long start = before != null && before.getValue() == position - 1 ? before.getKey() : position;
        runs.put(start, endAfter == null ? position : endAfter);
        first = Math.min(first, position);
    }

    /**
     * Removes the positions up to and including this one from the first range, and drops the range if none are left.
     */
    void removeUpTo(long position) {
        if (isFirstRun()) {
            long end = runs.pollFirstEntry().getValue();
            if (position < end) {
                runs.put(position + 1, end);
            }
        } else {
            tailFirst = position < tailLast ? position + 1 : NONE;
        }
        first = isFirstRun() ? runs.firstKey() : tailFirst;
    }

    /**
     * Removes one position by splitting the range that contains it. The part before the position becomes a run. Returns
     * whether any range contained the position.
     */
    boolean remove(long position) {
        Map.Entry<Long, Long> run = runs.floorEntry(position);
        long start;
        if (tailFirst <= position && position <= tailLast) {
            start = tailFirst;
            tailFirst = position < tailLast ? position + 1 : NONE;
        } else if (run != null && position <= run.getValue()) {
            start = run.getKey();
            long end = run.getValue();
            runs.remove(start);
            if (position < end) {
                runs.put(position + 1, end);
            }
        } else {
            return false;
        }
        if (start < position) {
            runs.put(start, position - 1);
        }
        first = isFirstRun() ? runs.firstKey() : tailFirst;
        return true;
    }

    /**
     * Turns the tail into a run. Call it when a message after the tail is delivered: that message may be requeued, and
     * the tail must not grow over it.
     */
    void closeTail() {
        if (tailFirst != NONE) {
            runs.put(tailFirst, tailLast);
            tailFirst = NONE;
        }
    }

    void clear() {
        runs.clear();
        tailFirst = NONE;
        tailLast = -1;
        first = NONE;
    }
}
