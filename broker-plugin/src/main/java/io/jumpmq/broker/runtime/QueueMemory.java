package io.jumpmq.broker.runtime;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.queue.MessageQueue;

/** One queue's account with the node's {@link MemoryBudget}: it pages the queue out, and throttles its publishers. On the queue's loop. */
final class QueueMemory {
    private static final long STEP_BYTES = 64 << 10;

    /** Only a queue whose consumers take one message a millisecond is throttled: slower ones gain nothing when publishers pause. */
    private static final double FAST_PER_MILLI = 1;

    /** A large message counts once more for each so many bytes. */
    private static final long LARGE_BYTES = 64 << 10;

    /** Consumers count as fast for this long, because they take nothing for a while when publishers crowd them out. */
    private static final long FAST_MILLIS = 500;

    private static final long SAMPLE_MILLIS = 10;

    private final MemoryBudget budget;
    private final Runnable onRelease;

    /** What the budget counts for this queue. */
    private long reportedBytes;

    private long idBytes;
    private long sampledMillis;
    private long sampledDeliveries;
    private long fastUntilMillis;

    /** The footprint of ready messages above which publishers are throttled. */
    private long throttleBytes;

    private volatile boolean throttled;

    /** @param onRelease called on any thread when a refused reservation may succeed */
    QueueMemory(MemoryBudget budget, Runnable onRelease) {
        this.budget = budget;
        this.onRelease = onRelease;
    }

    /** See {@link MemoryBudget#reserve}. */
    boolean reserve(long bytes, long outstandingBytes) {
        boolean isGranted = budget.reserve(bytes, outstandingBytes, onRelease);
        reportedBytes += isGranted ? bytes : 0;
        return isGranted;
    }

    /** See {@code QueueOutput.holdIds}. */
    long holdIds(long bytes) {
        long before = idBytes;
        idBytes = bytes;
        return budget.resizeIds(before, bytes);
    }

    /** The queue has been deleted or abandoned. */
    void close() {
        budget.cancel(onRelease);
    }

    /** Any thread. */
    boolean isThrottled() {
        return throttled;
    }

    /** Called after each piece of the queue's work. */
    void update(MessageQueue queue, long nowMillis) {
        boolean isAlarmed =
                queue.takeMayPageOut() && budget.isSpent(); // The alarm has paged out only what was ready then.
        long keep = isAlarmed ? 0 : budget.keepBytes();
        if (isAlarmed || queue.statistics().heldFootprint() > keep) {
            queue.pageOut(keep);
        }
        long footprint = queue.statistics().footprint();
        long change = footprint - reportedBytes;
        if (Math.abs(change) >= STEP_BYTES || (footprint == 0 && change != 0)) {
            reportedBytes = footprint;
            budget.add(change);
        }
        throttle(queue, nowMillis);
    }

    private void throttle(MessageQueue queue, long now) {
        if (now - sampledMillis >= SAMPLE_MILLIS) {
            long deliveries = queue.counters().delivered() + queue.counters().deliveredNoAck();
            long weight = 1 + queue.statistics().readyBytes() / Math.max(1, queue.ready()) / LARGE_BYTES;
            if ((deliveries - sampledDeliveries) * weight >= FAST_PER_MILLI * (now - sampledMillis)) {
                fastUntilMillis = now + FAST_MILLIS;
            }
            sampledDeliveries = deliveries;
            sampledMillis = now;
            throttleBytes = budget.throttleBytes();
        }
        boolean isBehind = now < fastUntilMillis && queue.statistics().lagBytes() > throttleBytes;
        if (isBehind != throttled) {
            throttled = isBehind;
        }
    }
}
