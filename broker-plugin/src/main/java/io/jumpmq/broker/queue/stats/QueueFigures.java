package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * A queue's statistics for operators. The numbers may be slightly stale, and need not be from the same moment.
 *
 * @param pagedOut the ready and dead messages that are only on disk
 * @param dead the dead messages that are kept until their dead letters are safe
 * @param deadBytes the size of their bodies
 * @param heldBytes the size of the bodies in memory
 * @param persistent the number of persistent messages
 * @param persistentBytes the size of their bodies
 * @param stopped whether deliveries have stopped at an unreadable message
 * @param activeTag the tag of the single active or the exclusive consumer
 * @param backlogSinceMillis when a backlog last began while the queue was unused; 0 if none has, or if another node leads the queue
 */
public record QueueFigures(
        int ready,
        long readyBytes,
        int unacknowledged,
        long unacknowledgedBytes,
        int pagedOut,
        int dead,
        long deadBytes,
        long heldBytes,
        int persistent,
        long persistentBytes,
        boolean stopped,
        int consumers,
        @Nullable String activeTag,
        long backlogSinceMillis,
        QueueCounters counters) {}
