package io.jumpmq.cluster.replication;

import java.util.HashSet;
import java.util.Set;

/**
 * Limits how many queues of one loop are stopped for a {@link HandOver} at once. A stopped queue waits for the work of
 * all that are transferred with it, so the others keep serving. They find a free slot at a later periodic review,
 * which gives the successors time to start the last round.
 */
final class TransferSlots {
    private static final int MIN_SLOTS = 8;

    /** The slots grow with the number of replicas, so that a loop needs at most this many rounds for all its queues. */
    private static final int MAX_ROUNDS = 32;

    private final ReplicaLoop shared;
    private final Set<Leadership> stopped = new HashSet<>();

    TransferSlots(ReplicaLoop shared) {
        this.shared = shared;
    }

    boolean hasFree() {
        return stopped.size() < Math.max(MIN_SLOTS, shared.replicas.size() / MAX_ROUNDS);
    }

    void take(Leadership queue) {
        stopped.add(queue);
    }

    /** Notes that a queue's transfer has ended or failed, or that this node no longer leads the queue. */
    void release(Leadership queue) {
        stopped.remove(queue);
    }
}
