package io.jumpmq.cli.demo;

import java.util.function.LongSupplier;

/**
 * Simulates the consumers of one queue in {@link TenantsDemo}, and measures the backlog and the small tenants' delay. The
 * keys below {@link #SMALL_TENANTS} belong to one small tenant each, and the others to the tenant that floods the queue.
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

    private final Progress progress;
    private int failures;
    private long longestWaitMillis;
    private boolean floodFails;

    FloodedFleet(int messages, LongSupplier clockMillis) {
        this.progress = new Progress(messages, clockMillis);
    }

    synchronized void setFloodFails(boolean floodFails) {
        this.floodFails = floodFails;
    }

    /** Records a message's key and time. Call it before each message is published. */
    synchronized void publishing(int key) {
        progress.publishing(key < SMALL_TENANTS);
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
        longestWaitMillis = Math.max(longestWaitMillis, progress.waitMillis());
        progress.markProcessed(number);
        return true;
    }

    synchronized Reading read() {
        long waitMillis = progress.waitMillis();
        return new Reading(progress.backlog(), waitMillis, Math.max(longestWaitMillis, waitMillis), failures);
    }
}
