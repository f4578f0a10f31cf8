package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;

/**
 * Sends a leader's requests to change its queue's replica set to the catalog. Each request names the version of the
 * set, and only one can succeed per version, so only one is in flight at a time.
 */
final class Proposals {
    private static final long RETRY_MILLIS = 500;

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final QueueRecord queue;

    /** The version of the replica set that the last request named. */
    private long version = -1;

    /**
     * The last version of the replica set for which a request timed out. That request may still be granted, even after
     * a later one was refused.
     */
    private long inDoubt = -1;

    private long retryAtMillis;

    Proposals(ReplicaLoop shared, Leadership leadership, QueueRecord queue) {
        this.shared = shared;
        this.leadership = leadership;
        this.queue = queue;
    }

    /**
     * Proposes a change of the replica set, unless a request for the set's current version is in flight or has just
     * been answered, or this node is cut off from its cluster. The caller repeats the call until the set has changed.
     */
    void propose(ReplicaSet set, Kind kind, NodeId node) {
        propose(set, kind, node, Long.MAX_VALUE, () -> {});
    }

    /**
     * As {@link #propose(ReplicaSet, Kind, NodeId)}, and reports a rejection.
     *
     * @param refused runs if the catalog has rejected the request, unless an earlier request for the same version of
     *     the set may still be granted
     */
    void propose(ReplicaSet set, Kind kind, NodeId node, long seen, Runnable refused) {
        assert set.version() >= version
                : queue + " proposes " + kind + " for version " + set.version() + " after version " + version;
        leadership.reviewSoon();
        if ((version == set.version() && shared.loop.nowMillis() < retryAtMillis)
                || shared.node.commands().isCutOff()) {
            return;
        }
        version = set.version();
        retryAtMillis = Long.MAX_VALUE;
        shared.propose(
                new ReplicaRequest(queue.vhost(), queue.name(), queue.id(), version, kind, node, seen), outcome -> {
                    if (version == set.version()) {
                        retryAtMillis = shared.loop.nowMillis() + RETRY_MILLIS;
                    }
                    if (outcome instanceof Outcome.Unknown || outcome instanceof Outcome.Failed) {
                        inDoubt = Math.max(inDoubt, set.version());
                    }
                    ReplicaSet applied = queue.replicas();
                    if (outcome.failure() == null
                            && inDoubt < set.version()
                            && applied != null
                            && applied.version() == set.version()) {
                        refused.run();
                    }
                });
    }
}
