package io.jumpmq.broker.catalog;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Chooses queue ids that spread over the event loops. Every node runs a queue on the loop {@code id % loops}, so with
 * consecutive ids, shards that are each declared with three retry queues would use every fourth loop.
 *
 * <p>Queues whose names differ only in digits form a series. Its ids are consecutive modulo the usual numbers of
 * cores, so it takes all loops in turn. For other queues, some ids are skipped irregularly.
 *
 * <p>The choice depends only on the existing queues and the highest id. For the catalog's loop.
 */
final class QueueIds {
    /** A multiple of 1 to 10, 12, 14, 16, 18, 20, 24, 32, 36, 48, 64, 72 and 96. */
    private static final long CYCLE = 20_160;

    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    private record Entry(int series, long id) {}

    private final NavigableSet<Entry> entries =
            new TreeSet<>(Comparator.comparingInt(Entry::series).thenComparingLong(Entry::id));

    void add(QueueRecord queue) {
        entries.add(entryOf(queue));
    }

    void remove(QueueRecord queue) {
        entries.remove(entryOf(queue));
    }

    /** The id for a new queue, at least {@code lowest}. */
    long choose(String vhost, String name, long lowest) {
        int series = seriesOf(vhost, name);
        Entry previous = entries.lower(new Entry(series, lowest));
        if (previous == null || previous.series != series) {
            return isSkipped(lowest) ? lowest + 1 : lowest;
        }
        return lowest + Math.floorMod(previous.id + 1 - lowest, CYCLE);
    }

    /** True for a quarter of all ids, without a period. */
    private static boolean isSkipped(long id) {
        return (id * id * GOLDEN_RATIO) >>> 62 == 0;
    }

    private static Entry entryOf(QueueRecord queue) {
        return new Entry(seriesOf(queue.vhost(), queue.name()), queue.id());
    }

    /** A collision only merges two series. */
    private static int seriesOf(String vhost, String name) {
        return name.chars().filter(c -> c < '0' || c > '9').reduce(vhost.hashCode(), (hash, c) -> 31 * hash + c);
    }
}
