package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWaits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import java.util.Optional;

/** A queue that has gained keys of a ring, and holds their messages until the awaited queue has settled older ones. */
record RingWaitExplanation(String exchange, String awaited) implements Explanation {
    /** The queue's oldest wait; empty while no message is ready. */
    static Optional<RingWaitExplanation> of(VirtualHost vhost, QueueRecord queue, QueueLeader leader) {
        return vhost.ringWaits().awaitedBy(queue.id()).stream()
                .min(RingWaits.OLDEST_FIRST)
                .filter(wait -> leader.figures().ready() > 0)
                .map(wait -> new RingWaitExplanation(wait.exchange(), wait.queue()));
    }

    @Override
    public ProblemKind kind() {
        return ProblemKind.RING_WAIT;
    }

    @Override
    public String summary() {
        return "The queue has gained keys of the ring '" + exchange + "'. Their new messages wait until the queue '"
                + awaited + "' has settled their older ones.";
    }

    @Override
    public String advice() {
        return "The queue's other keys are not delayed. To shorten the wait, speed up the consumers of the old queue."
                + " If they wait for a full batch, make them acknowledge what they have.";
    }
}
