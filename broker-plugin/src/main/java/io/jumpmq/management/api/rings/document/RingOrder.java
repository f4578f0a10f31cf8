package io.jumpmq.management.api.rings.document;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a ring's document about the order of its keys: its waits and retirements.
 *
 * @param orderedTimeout in milliseconds, and 0 for none; null if the ring is not ordered
 * @param fullQueues the waiting queues that have reached their length limits
 * @param lostOrder the newest first
 */
public record RingOrder(
        boolean ordered,
        @Nullable Long orderedTimeout,
        int waitingQueues,
        List<Wait> waits,
        List<RetiringQueue> retirements,
        List<Stranded> stranded,
        int waitsOmitted,
        List<String> fullQueues,
        List<OrderLoss> lostOrder) {
    /**
     * The {@code queues} hold the moved keys' newer messages until the queue {@code waitsFor} has settled their older ones.
     *
     * @param messages null if that queue is unreachable
     * @param chained whether that queue itself waits for an earlier change
     */
    public record Wait(
            List<String> queues,
            String waitsFor,
            long epoch,
            @Nullable Long messages,
            boolean chained) {}

    /** A retired queue that has received messages since, and has no consumer. */
    public record Stranded(String queue, long messages, boolean expiryDeferred) {}

    /** The timeout of a wait; 0 if there is none. */
    public long timeoutMillis() {
        return orderedTimeout == null ? 0 : orderedTimeout;
    }
}
