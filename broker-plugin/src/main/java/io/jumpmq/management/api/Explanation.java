package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.node.Node;
import java.util.Optional;

/** A state of a whole queue that is no matter of lag. It has a row in the list of problems, and contradicts "keeps up". */
interface Explanation {
    ProblemKind kind();

    String summary();

    String advice();

    /** What replaces the verdict that a queue keeps up; empty for any other verdict. Call it on the queue's leader. */
    static Optional<Explanation> insteadOf(Verdict verdict, Node node, QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        VirtualHost vhost = node.broker().catalog().vhost(queue.vhost());
        if (verdict.kind() != Verdict.Kind.KEEPS_UP || leader == null || vhost == null) {
            return Optional.empty();
        }
        return Optional.ofNullable(leader.giveUps(node.clock().nowMillis()))
                .<Explanation>map(giveUps -> new GiveUpDocument(giveUps, queue.settings()))
                .or(() -> RingWaitExplanation.of(vhost, queue, leader));
    }
}
