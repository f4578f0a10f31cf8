package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import java.util.Objects;

/**
 * Asks the catalog to elect a queue's leader from the <i>candidates</i>: the replicas that were in sync before their
 * nodes restarted. That is needed when a majority is up but no replica in sync can serve (rule 10 of {@code
 * docs/decisions/0012-replication.md}). It first waits for further candidates to return, because a disk that was
 * silently restored from an older copy shows only in a comparison with the others.
 */
final class Candidacy {
    private static final long WAIT_MILLIS = 5_000;

    private final ReplicaLoop shared;
    private final QueueRecord queue;
    private long dueMillis;
    private boolean hasEnded;

    /**
     * Starts to wait for further candidates. This object exists while this node's replica is a candidate that has lost
     * no data.
     */
    Candidacy(ReplicaLoop shared, QueueRecord queue) {
        this.shared = shared;
        this.queue = queue;
        restartWait();
        shared.reviewSoon(this::review);
    }

    void end() {
        hasEnded = true;
    }

    private void review() {
        if (hasEnded) {
            return;
        }
        shared.reviewSoon(this::review);
        ClusterRecord cluster = shared.node.commands().catalog().cluster();
        NodeId self = shared.node.incarnation().node();
        ReplicaSet set = Objects.requireNonNull(queue.replicas());
        if (!set.mayElect(self, cluster.availability())) {
            restartWait();
        } else if (shared.loop.nowMillis() >= dueMillis) {
            restartWait(); // A request that is lost or stale is repeated after the next wait.
            shared.propose(ReplicaRequest.of(queue, set, ReplicaRequest.Kind.ELECT, self), outcome -> {});
        }
    }

    private void restartWait() {
        dueMillis = shared.loop.nowMillis() + WAIT_MILLIS;
    }
}
