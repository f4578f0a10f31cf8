package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.message.Message;
import io.jumpmq.ring.RingChange;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tells which keys the change of a {@link RingWait} has moved, by hashing a message with the ring from before the change and
 * from after it. Queues are compared by name, because the history keeps no more of one that was deleted.
 */
record KeyMove(ConsistentHashRouter ring, RingChange<RingMember> change) {
    /** Null if the ring was deleted, or its history no longer has the change. Any key may then have moved. */
    static @Nullable KeyMove of(VirtualHost vhost, RingWait ringWait) {
        ExchangeRecord exchange = vhost.exchange(ringWait.exchange());
        if (exchange == null || !(exchange.router() instanceof ConsistentHashRouter ring)) {
            return null;
        }
        return ring.history().stream()
                .map(RingHistory.Entry::change)
                .map(change -> new KeyMove(ring, change))
                .filter(move -> move.includes(ringWait))
                .findFirst()
                .orElse(null);
    }

    private boolean includes(RingWait ringWait) {
        return change.before().epoch() < ringWait.ringEpoch()
                && ringWait.ringEpoch() <= change.after().epoch();
    }

    /**
     * Whether a key's earlier owner is the queue for which the key must wait. That is not so if the ring was empty. Nor is it if
     * the history has one entry for several commands, as after an import, which may have passed the key through other queues.
     */
    boolean namesOldQueues(VirtualHost vhost, RingWait ringWait) {
        return change.before().bucketCount() > 0
                && (change.after().epoch() == change.before().epoch() + 1
                        || vhost.ringWaits().of(ringWait.exchange()).stream()
                                .noneMatch(other -> other.epoch() != ringWait.epoch() && includes(other)));
    }

    /** The queue from which the change has moved a message's key to this one; empty if it had none, and null if it did not move. */
    @Nullable String oldQueueOf(Message message, String queue) {
        long hash = ring.hashOf(message);
        String before = nameOf(change.before().destinationOf(hash));
        return queue.equals(nameOf(change.after().destinationOf(hash))) && !queue.equals(before) ? before : null;
    }

    /** Whether the change may have moved a message's key to another queue than this one. */
    boolean leaves(Message message, String queue) {
        long hash = ring.hashOf(message);
        RingMember after = change.after().destinationOf(hash);
        return !queue.equals(nameOf(after))
                && !Objects.equals(after, change.before().destinationOf(hash));
    }

    private static String nameOf(@Nullable RingMember member) {
        return member != null && member.destination().isQueue()
                ? member.destination().name()
                : "";
    }
}
