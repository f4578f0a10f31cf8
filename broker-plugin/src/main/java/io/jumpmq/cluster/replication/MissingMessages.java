package io.jumpmq.cluster.replication;

import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * The positions of the messages that a {@link CatchUp} still has to send, and an estimate of their size. Messages leave when
 * they are sent, and when the queue deletes them.
 */
final class MissingMessages {
    /** A bitmap of a range within this mask stays small, also if the range covers several leader epochs. */
    private static final long PART_MASK = (1L << 32) - 1;

    private Roaring64NavigableMap positions = new Roaring64NavigableMap();
    private long count;

    /** Any thread may read it. */
    private long bytes;

    /** Starts with the result of a comparison. */
    void begin(Roaring64NavigableMap missing, long averageBytes) {
        positions = missing;
        count = missing.getLongCardinality();
        bytes = count * averageBytes;
    }

    boolean contains(long position) {
        return positions.contains(position);
    }

    long bytes() {
        return Math.max(0, bytes);
    }

    /** The lowest position from this one on; -1 if there is none. */
    long next(long from) {
        assert count == positions.getLongCardinality()
                : count + " messages are counted, but " + positions.getLongCardinality() + " are missing";
        long rank = from == 0 ? 0 : positions.rankLong(from - 1);
        return rank < count ? positions.select(rank) : -1;
    }

    void add(long position, int bodyBytes) {
        if (!contains(position)) {
            positions.addLong(position);
            count++;
            bytes += bodyBytes;
        }
    }

    void sent(long position, int bodyBytes) {
        if (contains(position)) {
            positions.removeLong(position);
            count--;
            bytes = count == 0 ? 0 : bytes - bodyBytes;
        }
    }

    /** A deletion does not tell the messages' sizes, so each counts with the average. */
    void deleted(long first, long last) {
        long before = count;
        if (first != last) {
            removeRange(first, last);
        } else if (contains(first)) {
            positions.removeLong(first);
            count--;
        }
        if (count < before) {
            bytes = Math.round((double) bytes * count / before);
        }
    }

    private void removeRange(long first, long last) {
        for (long from = next(first); from >= 0 && from <= last; from = next(from)) {
            long to = positions.select(positions.rankLong(Math.min(last, from | PART_MASK)) - 1);
            Roaring64NavigableMap range = new Roaring64NavigableMap();
            range.addRange(from, to + 1);
            positions.andNot(range);
            count = positions.getLongCardinality();
        }
    }
}
