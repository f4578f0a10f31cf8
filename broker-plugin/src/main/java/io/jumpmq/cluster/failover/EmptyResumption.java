package io.jumpmq.cluster.failover;

import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import java.util.List;

/**
 * A resumption without consumers or deliveries, from a loop that does not use the queue. A new leader waits for a
 * resumption from every node, so even a node that does not use the queue must send one.
 */
final class EmptyResumption {
    private final FailoverQueue queue;
    private final Origins.OriginLoop origin;
    private final long startMillis;
    private final long retryMillis;

    /** @param retryMillis for how long a refused attempt is repeated */
    EmptyResumption(FailoverQueue queue, Origins.OriginLoop origin, long retryMillis) {
        this.queue = queue;
        this.origin = origin;
        this.retryMillis = retryMillis;
        this.startMillis = origin.loop.nowMillis();
    }

    void send() {
        if (!queue.isUsedBy(origin.loop)) {
            LeaderPort leader = queue.route().port();
            Resumption empty = new Resumption(
                    origin.origin,
                    queue.usingLoops(),
                    Resumption.NO_RESENDS,
                    List.of(),
                    List.of(),
                    Resumption.Replaced.NOTHING);
            leader.resume(origin.loop, empty, reply -> onAnswer(leader, reply));
        }
    }

    private void onAnswer(LeaderPort leader, QueueReply<Resumed> reply) {
        if (queue.isUsedBy(origin.loop)) {
            return; // The loop has begun to use the queue meanwhile, and sends its own resumption.
        }
        leader.detach(origin.loop);
        long waitedMillis = origin.loop.nowMillis() - startMillis;
        if (reply instanceof QueueReply.Answered<Resumed>) {
            queue.noteUp();
        } else if (waitedMillis < retryMillis) {
            origin.loop.schedule(this::send, LeaderBackoff.delayMillis(waitedMillis));
        }
    }
}
