package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.node.Node;
import java.util.Optional;

/** A state of a whole queue that is no matter of lag. It has a row in the list of problems, and contradicts "keeps up". */
public interface Explanation {
    ProblemKind kind();

    String summary();

    String advice();

    /** Whether the queue is behind only because it waits for a change of a ring. */
    static boolean explainsWait(Verdict verdict) {
        LateMessage late = verdict.late();
        return verdict.kind() == Verdict.Kind.BEHIND && late != null && late.waitsFor() == Obstacle.GATE;
    }

    /** What replaces the verdict that a queue keeps up, or is behind because of a ring; empty for any other verdict. Call it on the queue's leader. */
    static Optional<Explanation> insteadOf(Verdict verdict, Node node, QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        VirtualHost vhost = node.broker().catalog().vhost(queue.vhost());
        if (leader == null || vhost == null) {
            return Optional.empty();
        } else if (verdict.kind() != Verdict.Kind.KEEPS_UP) {
            return explainsWait(verdict)
                    ? RingWaitExplanation.of(vhost, queue, leader).map(wait -> wait)
                    : Optional.empty();
        }
        return Optional.ofNullable(leader.giveUps(node.clock().nowMillis()))
                .<Explanation>map(giveUps -> new GiveUpDocument(giveUps, queue.settings()))
                .or(() -> RingWaitExplanation.of(vhost, queue, leader));
    }
}
