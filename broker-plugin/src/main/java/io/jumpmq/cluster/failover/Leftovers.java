package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.List;

/**
 * The consumers and deliveries that a leader still records for an event loop, although the loop's {@link Attachment} to
 * that leader has ended.
 *
 * @param autoAck those of the consumers that acknowledge automatically
 * @param detaches whether {@link #release} also tells the leader that the loop has left. A remote leader then requeues
 *     any other deliveries that it has recorded for the loop
 */
record Leftovers(
        Attachment leader, List<Long> consumers, List<Long> autoAck, List<Delivery> deliveries, boolean detaches) {
    /** A delivery that has arrived after the attachment ended. */
    static Leftovers of(Attachment leader, Delivery late) {
        return new Leftovers(leader, List.of(), List.of(), List.of(late), /* detaches= */ false);
    }

    /**
     * Closes the auto-ack consumers ahead of the {@link #release}. They hold no message, and each message that the leader
     * still sends them is dropped.
     */
    void closeAutoAckConsumers(Loop loop) {
        close(loop, autoAck);
    }

    /**
     * Closes the consumers and requeues the deliveries, so that the leader and the lane to it keep no state for them.
     */
    void release(Loop loop) {
        close(loop, consumers);
        if (!deliveries.isEmpty()) {
            leader.port.settle(loop, Settlement.RELEASE, deliveries);
        }
        if (detaches) {
            leader.port.detach(loop);
        }
    }

    private void close(Loop loop, List<Long> numbers) {
        if (!numbers.isEmpty()) {
            leader.port.close(loop, numbers, List.of(), ConsumerExit.INTERRUPTED, closed -> {});
        }
    }
}
