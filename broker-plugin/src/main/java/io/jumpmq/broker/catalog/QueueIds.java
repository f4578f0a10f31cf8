package io.jumpmq.broker.catalog;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Chooses queue ids that spread the queues over the event loops. Every node runs a queue on the loop {@code id %
 * loops}. With consecutive ids, an application that declares three retry queues after each work queue would put its
 * work queues on every fourth loop only.
 *
 * <p>Queues whose names differ only in digits form a <i>series</i>. The ids of a series are consecutive modulo the
 * usual numbers of cores, so its queues use all loops in turn. Any other queue gets the next free id, except that some
 * ids are skipped at irregular intervals, which breaks up repeating patterns of declarations.
 *
 * <p>The choice depends only on the existing queues and the highest id. Use it on the catalog's loop.
 */
final class QueueIds {
    /**
     * The ids of a series are consecutive modulo this number. It is a multiple of the usual numbers of cores: 1 to 10,
     * 12, 14, 16, 18, 20, 24, 32, 36, 48, 64, 72 and 96.
     */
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

    /** Whether to skip this id. A quarter of all ids are skipped, in a pattern that does not repeat. */
    private static boolean isSkipped(long id) {
        return (id * id * GOLDEN_RATIO) >>> 62 == 0;
    }

    private static Entry entryOf(QueueRecord queue) {
        return new Entry(seriesOf(queue.vhost(), queue.name()), queue.id());
    }

    /**
     * Hashes a queue's name without its digits, which identifies its series. A collision is harmless: it only merges
     * two series.
     */
    private static int seriesOf(String vhost, String name) {
        return name.chars().filter(c -> c < '0' || c > '9').reduce(vhost.hashCode(), (hash, c) -> 31 * hash + c);
    }
}
