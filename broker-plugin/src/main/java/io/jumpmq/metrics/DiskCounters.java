package io.jumpmq.metrics;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the reads, writes and flushes of a store's files, with their sizes and durations. Thread-safe. The values only
 * grow.
 */
public final class DiskCounters {
    /** The upper bounds of the flush time histogram, in microseconds. The last bucket has no bound. */
    public static final List<Long> FLUSH_BOUNDS_MICROS = List.of(
            250L,
            500L,
            1_000L,
            2_500L,
            5_000L,
            10_000L,
            25_000L,
            50_000L,
            100_000L,
            250_000L,
            500_000L,
            1_000_000L,
            5_000_000L);

    private final Operations reads = new Operations();
    private final Operations writes = new Operations();
    private final Operations flushes = new Operations();
    private final List<LongAdder> flushesByTime = new ArrayList<>();

    public DiskCounters() {
        for (int i = 0; i <= FLUSH_BOUNDS_MICROS.size(); i++) {
            flushesByTime.add(new LongAdder());
        }
    }

    /** The counters for one kind of operation. */
    public static final class Operations {
        private final LongAdder count = new LongAdder();
        private final LongAdder bytes = new LongAdder();
        private final LongAdder nanos = new LongAdder();

        private Operations() {}

        private void done(long ofBytes, long tookNanos) {
            count.increment();
            bytes.add(ofBytes);
            nanos.add(tookNanos);
        }

        public long count() {
            return count.sum();
        }

        /** The bytes that were read or written. */
        public long bytes() {
            return bytes.sum();
        }

        /** The total duration of the operations. */
        public long nanos() {
            return nanos.sum();
        }
    }

    /** Counts a read. */
    public void read(long bytes, long nanos) {
        reads.done(bytes, nanos);
    }

    /** Counts a write. */
    public void written(long bytes, long nanos) {
        writes.done(bytes, nanos);
    }

    /** Counts a flush. */
    public void flushed(long nanos) {
        flushes.done(0, nanos);
        long micros = TimeUnit.NANOSECONDS.toMicros(nanos);
        int time = 0;
        while (time < FLUSH_BOUNDS_MICROS.size() && micros > FLUSH_BOUNDS_MICROS.get(time)) {
            time++;
        }
        flushesByTime.get(time).increment();
    }

    public Operations reads() {
        return reads;
    }

    public Operations writes() {
        return writes;
    }

    public Operations flushes() {
        return flushes;
    }

    /** The number of flushes in one bucket of {@link #FLUSH_BOUNDS_MICROS}, or in the extra bucket for slower ones. */
    public long flushesOfTime(int timeClass) {
        return flushesByTime.get(timeClass).sum();
    }
}
