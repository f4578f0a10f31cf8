package io.jumpmq.metrics;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the messages that a store has written and read back. The writing thread counts the appends, and the reading
 * threads count the reads. The values only grow.
 */
public final class StoreCounters {
    private long written;
    private long pagedOut;
    private long pagedOutBytes;
    private final LongAdder read = new LongAdder();

    /**
     * Counts an appended message.
     *
     * @param persistent false if the message is only paged out to free memory
     */
    public void appended(boolean persistent, int bodyBytes) {
        if (persistent) {
            written++;
        } else {
            pagedOut++;
            pagedOutBytes += bodyBytes;
        }
    }

    /** Counts messages that were read back for their queues. */
    public void read(int messages) {
        read.add(messages);
    }

    /** The number of persistent messages that were written. */
    public long written() {
        return written;
    }

    /** The number of messages that were written only because memory was short. */
    public long pagedOut() {
        return pagedOut;
    }

    /** The total body size of the paged-out messages. */
    public long pagedOutBytes() {
        return pagedOutBytes;
    }

    /** The number of messages that were read back for their queues. */
    public long read() {
        return read.sum();
    }
}
