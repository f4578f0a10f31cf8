package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Takes the new {@linkplain RingWait ring waits} out of a removal, for a disk that has no space for them. They grow with
 * the number of the ring's queues, so the space that a queue has reserved for its deletion cannot cover them.
 */
public final class UnrecordedWaits {
    /** One change of a ring, by its {@linkplain RingWait#epoch sequence number}. */
    private record RingChange(String vhost, long epoch) {}

    private UnrecordedWaits() {}

    /** Whether these changes begin a wait. */
    public static boolean areIn(List<Change> changes) {
        return changes.stream().anyMatch(UnrecordedWaits::begins);
    }

    /** Returns the changes with one record of lost order in place of each ring change's waits. */
    public static List<Change> leftOutOf(List<Change> changes, Catalog catalog) {
        Set<RingChange> unordered = new HashSet<>();
        List<Change> kept = new ArrayList<>();
        for (Change change : changes) {
            RingChange cause = causeOf(change);
            if (cause != null && begins(change) && unordered.add(cause)) {
                kept.add(loss(change, catalog));
            } else if (!unordered.contains(cause)) {
                kept.add(change);
            }
        }
        return kept;
    }

    private static boolean begins(Change change) {
        return change instanceof Change.WaitsBegun
                || (change instanceof Change.WaitBegun begun && begun.ringWait().hasRing());
    }

    private static @Nullable RingChange causeOf(Change change) {
        if (change instanceof Change.WaitBegun begun) {
            return new RingChange(begun.vhost(), begun.ringWait().epoch());
        } else if (change instanceof Change.WaitsBegun begun) {
            return new RingChange(begun.vhost(), begun.epoch());
        } else if (change instanceof Change.WaitEnded ended) {
            return new RingChange(ended.vhost(), ended.epoch());
        }
        return change instanceof Change.QueueEpochRaised raised ? new RingChange(raised.vhost(), raised.epoch()) : null;
    }

    private static Change loss(Change beginning, Catalog catalog) {
        if (beginning instanceof Change.WaitsBegun begun) {
            QueueRecord first = catalog.requireVhost(begun.vhost())
                    .requireQueue(begun.losing().get(0));
            return loss(begun.vhost(), begun.exchange(), begun.ringEpoch(), first.id(), first.name());
        }
        Change.WaitBegun begun = (Change.WaitBegun) beginning;
        RingWait ringWait = begun.ringWait();
        return loss(begun.vhost(), ringWait.exchange(), ringWait.ringEpoch(), ringWait.queueId(), ringWait.queue());
    }

    private static Change loss(String vhost, String exchange, long ringEpoch, long queueId, String queue) {
        return new Change.OrderLost(
                vhost, exchange, new LostOrder(ringEpoch, queueId, queue, LostOrder.Cause.LIMIT, 0));
    }
}
