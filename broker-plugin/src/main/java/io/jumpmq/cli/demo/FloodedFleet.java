package io.jumpmq.cli.demo;

import java.util.BitSet;
import java.util.function.LongSupplier;

/**
 * Simulates the consumers of one queue in {@link TenantsDemo}, and measures the backlog and the small tenants' delay. The
 * keys below {@link #SMALL_TENANTS} belong to one small tenant each, and the others to the tenant that floods the queue.
 * Messages are numbered from 0 in the order of publishing.
 */
final class FloodedFleet implements KeyedWorkload.Handler {
    static final int CONSUMERS = 8;
    static final int SMALL_TENANTS = 100;

    /**
     * The measurements at one moment.
     *
     * @param backlog the messages that are published and not yet processed
     * @param waitMillis the age of the oldest of these that belongs to a small tenant
     * @param longestWaitMillis the greatest age that a small tenant's message has reached so far
     */
    record Reading(int backlog, long waitMillis, long longestWaitMillis, int failures) {}

    private final LongSupplier clockMillis;
    private final long[] publishedAtMillis;

    /** The small tenants' unprocessed messages. */
    private final BitSet waiting = new BitSet();

    private final BitSet done = new BitSet();
    private int published;
    private int failures;
    private long longestWaitMillis;
    private boolean floodFails;

    FloodedFleet(int messages, LongSupplier clockMillis) {
        this.clockMillis = clockMillis;
        this.publishedAtMillis = new long[messages];
    }

    synchronized void setFloodFails(boolean floodFails) {
        this.floodFails = floodFails;
    }

    /** Records a message's key and time. Call it before each message is published. */
    synchronized void publishing(int key) {
        waiting.set(published, key < SMALL_TENANTS);
        publishedAtMillis[published++] = clockMillis.getAsLong();
    }

    @Override
    public int prefetch() {
        return 1;
    }

    @Override
    public int workMillis(int consumer) {
        return TroubledFleet.WORK_MILLIS;
    }

    @Override
    public synchronized boolean process(int consumer, int key, int number) {
        if (floodFails && key >= SMALL_TENANTS) {
            failures++;
            return false;
        }
        longestWaitMillis = Math.max(longestWaitMillis, waitMillis());
        waiting.clear(number);
        done.set(number);
        return true;
    }

    private long waitMillis() {
        return waiting.isEmpty() ? 0 : clockMillis.getAsLong() - publishedAtMillis[waiting.nextSetBit(0)];
    }

    synchronized Reading read() {
        long waitMillis = waitMillis();
        return new Reading(
                published - done.cardinality(), waitMillis, Math.max(longestWaitMillis, waitMillis), failures);
    }
}
