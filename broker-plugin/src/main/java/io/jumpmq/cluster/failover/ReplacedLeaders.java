package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps one loop's {@link Leftovers} at a queue's replaced leaders, until those leaders have stopped.
 *
 * <p>A leader that is cut off from the catalog's leader does not learn that it was replaced, and keeps serving the
 * clients of its own node. It cannot tell released leftovers from consumers that have left, and would give those clients
 * the messages and keys on which this loop's clients still work.
 *
 * <p>A checkpoint shows when the leader has stopped. The leader cannot complete one once its successor has stopped
 * following it, and fails it when it stops. No client waits for that. If the lane breaks, the checkpoint fails too, but
 * the release then has no effect: the leader has suspended the consumers, and waits for a resumption.
 */
final class ReplacedLeaders {
    private final Loop loop;
    private final Map<Attachment, List<Leftovers>> kept = new LinkedHashMap<>(0);

    ReplacedLeaders(Loop loop) {
        this.loop = loop;
    }

    boolean isEmpty() {
        return kept.isEmpty();
    }

    /** Releases leftovers once their leader has stopped. */
    void keep(Leftovers leftovers) {
        leftovers.closeAutoAckConsumers(loop);
        Attachment leader = leftovers.leader();
        boolean isFirst = !kept.containsKey(leader);
        kept.computeIfAbsent(leader, unused -> new ArrayList<>(1)).add(leftovers);
        if (isFirst) {
            awaitStop(leader);
        }
    }

    private void awaitStop(Attachment leader) {
        if (!kept.containsKey(leader)) {
            return;
        }
        leader.port.checkpoint(loop, reply -> {
            if (reply instanceof QueueReply.Answered<Long>) {
                // The successor's catalog is behind this node's, so the successor still followed.
                loop.schedule(() -> awaitStop(leader), LeaderBackoff.LEADER_WAIT_MILLIS);
            } else {
                release(leader);
            }
        });
    }

    /** Releases the leftovers at a replica that leads again. Call it before the loop resumes there. */
    void releaseAt(LeaderLocation current) {
        for (Attachment leader : List.copyOf(kept.keySet())) {
            if (!leader.isReplacedIn(current)) {
                release(leader);
            }
        }
    }

    private void release(Attachment leader) {
        List<Leftovers> all = kept.remove(leader);
        if (all != null) {
            all.forEach(leftovers -> leftovers.release(loop));
        }
    }
}
