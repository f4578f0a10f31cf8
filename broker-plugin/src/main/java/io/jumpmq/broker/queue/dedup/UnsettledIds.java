package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.IdSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds a queue's unsettled deliveries by the ids that they state. It follows new deliveries until it is closed, and keeps
 * the settled ones meanwhile, so it must be short-lived.
 */
final class UnsettledIds {
    private final UnackedMessages unacked;
    private final IdSource source;
    private final Map<MessageId, Set<Long>> positions = new HashMap<>();

    private UnsettledIds(UnackedMessages unacked, IdSource source) {
        this.unacked = unacked;
        this.source = source;
    }

    static UnsettledIds open(UnackedMessages unacked, IdSource source) {
        UnsettledIds ids = new UnsettledIds(unacked, source);
        unacked.entries().forEach(ids::add);
        unacked.onAdd(ids::add);
        return ids;
    }

    private void add(QueueEntry entry) {
        MessageId id = MessageId.ofOriginal(entry.message().header(), source);
        if (id != null) {
            positions.computeIfAbsent(id, none -> new TreeSet<>()).add(entry.position());
        }
    }

    /** The positions of the unsettled deliveries with an id, in ascending order. */
    Stream<Long> positionsOf(MessageId id) {
        return positions.getOrDefault(id, Set.of()).stream().filter(position -> unacked.attemptAt(position) != 0);
    }

    void close() {
        unacked.onAdd(null);
    }
}
