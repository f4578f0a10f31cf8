package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.RefusedRounds;
import io.jumpmq.broker.queue.port.RouteVersion;
import org.jspecify.annotations.Nullable;

/**
 * The receiving queue's part in keeping a transfer in order; {@code QueueTarget} is the sender's. The queue refuses the
 * publishes that follow one that it has refused, and those of a sender that may have been replaced. It runs on the
 * queue's loop.
 */
final class TransferFence {
    /** The origin of all publishes on a node that is not in a cluster. */
    static final long THIS_NODE = 0;

    private final ClusterRecord cluster;

    /** Null until the queue refuses a transfer's publish, to keep queues small. */
    private @Nullable RefusedRounds refused;

    /**
     * The highest availability version that a sender has known. After a stall, this node's catalog is as old as that of
     * a replaced sender on the same node, and the successor's publishes may arrive before the catalog has caught up.
     */
    private long latestAvailability;

    TransferFence(ClusterRecord cluster) {
        this.cluster = cluster;
    }

    /** Whether a publish belongs to a transfer, and must be refused. */
    boolean refuses(long origin, Publication publication) {
        if (!isOfTransfer(publication)) {
            return false;
        }
        RouteVersion route = publication.route();
        return mayBeReplaced(route.availability())
                || route.routedAt() == RouteVersion.STALE
                || (refused != null && refused.contains(roundOf(origin, route)));
    }

    /** Whether a sender that knew this availability version may have been replaced. The fence remembers the version. */
    boolean mayBeReplaced(long availability) {
        if (availability != RouteVersion.CURRENT) {
            latestAvailability = Math.max(latestAvailability, availability);
        }
        return availability
                < Math.max(latestAvailability, cluster.availability().version());
    }

    /** Records that the queue has not accepted a publish, for whatever reason. */
    void noteRefusal(long origin, Publication publication) {
        if (isOfTransfer(publication)) {
            refused = refused == null ? new RefusedRounds() : refused;
            refused.add(roundOf(origin, publication.route()));
        }
    }

    private static boolean isOfTransfer(Publication publication) {
        return publication.source() == PublishSource.BROKER_RETRYING
                && publication.route().round() != RouteVersion.NO_ROUND;
    }

    /** Each process counts its rounds from 1, and an origin's id is a 64-bit hash, so their sum is unique. */
    private static long roundOf(long origin, RouteVersion route) {
        return origin + route.round();
    }
}
