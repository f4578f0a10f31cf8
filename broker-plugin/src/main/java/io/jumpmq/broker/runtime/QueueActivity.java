package io.jumpmq.broker.runtime;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Supplier;

/**
 * An in-memory journal of the local queues that have been active, started or stopped, so that periodic tasks can skip
 * the idle ones. It holds the ids under which the store keeps the queues. Its size is fixed, so a reader that falls too
 * far behind must visit all queues. Any thread may use it.
 */
public final class QueueActivity {
    /** The {@code lastEntry} for a queue's first call of {@link #note}. */
    public static final long NO_ENTRY = -1;

    static final int CAPACITY = 16_384;

    private final long[] ids = new long[CAPACITY];

    /** The number of the next entry. */
    private long end;

    /** No reader has seen the entries from this one on. */
    private volatile long unread;

    /**
     * Records that a queue has been active, and returns the number of its entry in the journal. A queue whose last
     * entry is still unread needs no new one, so only its first call after each read takes a lock.
     *
     * @param lastEntry what the queue's previous call returned
     */
    public long note(long storeId, long lastEntry) {
        return lastEntry >= unread ? lastEntry : add(storeId);
    }

    synchronized long add(long storeId) {
        ids[(int) (end % CAPACITY)] = storeId;
        return end++;
    }

    public Reader newReader() {
        return new Reader();
    }

    /** The read position of one periodic task in the journal. */
    public final class Reader {
        // Where the journal ended at the last two reads.
        private long beforeLast = Long.MIN_VALUE;
        private long last = Long.MIN_VALUE;

        private Reader() {}

        /**
         * Returns the queues that were noted since the second-to-last read. Each queue is thus returned by two reads,
         * because its loop publishes its statistics without a memory barrier, and the first visit may see stale ones.
         *
         * @param all supplies all queues, which are the result of the first two reads and of any read that has missed
         *     entries
         */
        public Set<Long> read(Supplier<? extends Collection<Long>> all) {
            long[] noted;
            boolean isComplete;
            synchronized (QueueActivity.this) {
                isComplete = beforeLast >= end - CAPACITY;
                noted = new long[isComplete ? (int) (end - beforeLast) : 0];
                for (int i = 0; i < noted.length; i++) {
                    noted[i] = ids[(int) ((beforeLast + i) % CAPACITY)];
                }
                beforeLast = last;
                last = end;
                unread = end;
            }
            Set<Long> queues = isComplete ? new LinkedHashSet<>() : new LinkedHashSet<>(all.get());
            for (long id : noted) {
                queues.add(id);
            }
            return queues;
        }
    }
}
