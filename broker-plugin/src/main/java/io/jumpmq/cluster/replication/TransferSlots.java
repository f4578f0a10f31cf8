package io.jumpmq.cluster.replication;

import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits how many queues of one loop are stopped for a {@link HandOver} at once. A stopped queue waits for the work of
 * all that are transferred with it, so the others keep serving until their turn.
 */
final class TransferSlots {
    private static final int MIN_SLOTS = 8;

    /** The slots grow with the number of replicas, so that a loop needs at most this many rounds for all its queues. */
    private static final int MAX_ROUNDS = 32;

    private final ReplicaLoop shared;
    private final Set<Leadership> stopped = new HashSet<>();
    private final Set<Leadership> waiting = new LinkedHashSet<>();

    TransferSlots(ReplicaLoop shared) {
        this.shared = shared;
    }

    /** Whether a slot is free. If not, the queue is reviewed when its turn has come. */
    boolean isFreeFor(Leadership queue) {
        boolean isFree = stopped.size() < Math.max(MIN_SLOTS, shared.replicas.size() / MAX_ROUNDS);
        if (isFree) {
            waiting.remove(queue);
        } else {
            waiting.add(queue);
        }
        return isFree;
    }

    void take(Leadership queue) {
        stopped.add(queue);
    }

    /** Notes that a queue's transfer has ended or failed, or that this node no longer leads the queue. */
    void release(Leadership queue) {
        waiting.remove(queue);
        if (stopped.remove(queue) && !waiting.isEmpty()) {
            Iterator<Leadership> first = waiting.iterator();
            shared.loop.send(shared.loop, Leadership::review, first.next());
            first.remove();
        }
    }
}
