package io.jumpmq.cluster.failover;

import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import java.util.List;

/**
 * A resumption without consumers or deliveries, from a loop that does not use the queue. A new leader waits for a
 * resumption from every node, so even a node that does not use the queue must send one.
 *
 * <p>A loop has at most one in progress for a queue's current leader. A busy leader repeats its request, and
 * would otherwise fill its own heap with the answers.
 */
final class EmptyResumption {
    private final FailoverQueue queue;
    private final Origins.OriginLoop origin;
    private final LeaderLocation route;
    private final long startMillis;
    private final long retryMillis;

    private EmptyResumption(FailoverQueue queue, Origins.OriginLoop origin, long retryMillis) {
        this.queue = queue;
        this.origin = origin;
        this.route = queue.route();
        this.retryMillis = retryMillis;
        this.startMillis = origin.loop.nowMillis();
    }

    /**
     * Sends one, unless the loop has one in progress for the same leader.
     *
     * @param retryMillis for how long a refused attempt is repeated
     */
    static void start(FailoverQueue queue, Origins.OriginLoop origin, long retryMillis) {
        EmptyResumption earlier = origin.emptyResumptions.get(queue);
        if (earlier == null || !earlier.route.equals(queue.route())) {
            EmptyResumption next = new EmptyResumption(queue, origin, retryMillis);
            origin.emptyResumptions.put(queue, next);
            next.send();
        }
    }

    private void send() {
        if (queue.isUsedBy(origin.loop) || !equals(origin.emptyResumptions.get(queue))) {
            end();
            return;
        }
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

    private void onAnswer(LeaderPort leader, QueueReply<Resumed> reply) {
        if (queue.isUsedBy(origin.loop)) {
            end(); // The loop has begun to use the queue meanwhile, and sends its own resumption.
            return;
        }
        leader.detach(origin.loop);
        long waitedMillis = origin.loop.nowMillis() - startMillis;
        if (reply instanceof QueueReply.Answered<Resumed>) {
            queue.noteUp();
            end();
        } else if (waitedMillis < retryMillis) {
            origin.loop.schedule(this::send, LeaderBackoff.delayMillis(waitedMillis));
        } else {
            end();
        }
    }

    private void end() {
        origin.emptyResumptions.remove(queue, this);
    }
}
