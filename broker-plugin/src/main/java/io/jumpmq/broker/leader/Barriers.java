package io.jumpmq.broker.leader;

import io.jumpmq.broker.queue.backlog.Backlog;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Records the position in a queue at which each of the queue's epochs begins. The catalog starts a new epoch whenever
 * an ordered ring moves keys to or from the queue. An epoch's <i>barrier</i> is the position of the first message that
 * the queue accepts after it has learnt of the epoch. Only the queue's loop changes the barriers; any thread may read
 * them.
 */
final class Barriers {
    private final NavigableMap<Long, Long> positions = new ConcurrentSkipListMap<>();
    private long lastEpoch;

    /** The epoch of the newest barrier; 0 if there is none. Call it on the queue's loop. */
    long lastEpoch() {
        return lastEpoch;
    }

    /**
     * The barrier of this epoch or, if it has none, of the next later epoch that has one; {@link Backlog#NO_GATE} if
     * there is none.
     */
    long positionOf(long epoch) {
        Map.Entry<Long, Long> barrier = positions.ceilingEntry(epoch);
        return barrier == null ? Backlog.NO_GATE : barrier.getValue();
    }

    /** The last epoch that begins at or before a position; 0 if there is none. */
    long lastEpochUpTo(long position) {
        return positions.entrySet().stream()
                .takeWhile(barrier -> barrier.getValue() <= position)
                .mapToLong(Map.Entry::getKey)
                .reduce(0, Math::max);
    }

    void add(long epoch, long position) {
        assert epoch > lastEpoch && positions.values().stream().allMatch(earlier -> earlier <= position)
                : "the barrier of epoch " + epoch + " at " + position + " does not follow " + positions;
        positions.put(epoch, position);
        lastEpoch = epoch;
    }

    void removeBefore(long epoch) {
        positions.headMap(epoch).clear();
    }

    /** Encodes the barriers for storage: the epoch and the position of each as 8-byte numbers, in ascending order. */
    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(positions.size() * 2 * Long.BYTES);
        positions.forEach((epoch, position) -> out.putLong(epoch).putLong(position));
        return out.array();
    }

    void restore(byte[] encoded) {
        for (ByteBuffer in = ByteBuffer.wrap(encoded); in.hasRemaining(); ) {
            add(in.getLong(), in.getLong());
        }
    }
}
