package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.RingWaits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.KeyWait;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue's copy of the {@linkplain RingWait ring waits} in which it has gained keys, by which it finds the wait of a message. The
 * copy changes only in {@link #follow}, so that no message can pass an earlier one of its key that is still set aside.
 */
final class AwaitedQueues implements KeyWait.Finder {
    /** A wait in the catalog's terms and in the gate's. */
    record Awaited(RingWait ringWait, KeyWait keys) {}

    /** The unfinished waits of one change. */
    private final class Change {
        final long barrier;
        final @Nullable KeyMove move;

        /** If this is false, each moved key waits for all old queues. */
        final boolean namesOldQueues;

        final Map<String, Awaited> waits = new LinkedHashMap<>();

        Change(VirtualHost vhost, RingWait ringWait, long barrier) {
            this.barrier = barrier;
            this.move = KeyMove.of(vhost, ringWait);
            this.namesOldQueues = move != null && move.namesOldQueues(vhost, ringWait);
        }

        /** Deleted queues that an empty ring still awaits may share a name. */
        void add(RingWait ringWait) {
            waits.computeIfAbsent(
                    namesOldQueues ? ringWait.queue() : Long.toString(ringWait.queueId()),
                    unused -> new Awaited(ringWait, new KeyWait(barrier, message -> comesFrom(message, ringWait))));
        }

        private boolean comesFrom(Message message, RingWait ringWait) {
            String old = oldQueueOf(message);
            return old != null && (!namesOldQueues || old.equals(ringWait.queue()));
        }

        @Nullable Awaited find(Message message) {
            String old = oldQueueOf(message);
            if (old == null) {
                return null;
            }
            return namesOldQueues ? waits.get(old) : waits.values().iterator().next();
        }

        /** A message that was published to the default exchange has passed no ring. */
        private @Nullable String oldQueueOf(Message message) {
            if (message.exchange().isEmpty()) {
                return null;
            }
            return move == null ? "" : move.oldQueueOf(message, queue.name());
        }
    }

    private final QueueRecord queue;
    private final TreeMap<Long, Change> byEpoch = new TreeMap<>();

    AwaitedQueues(QueueRecord queue) {
        this.queue = queue;
    }

    @Override
    public @Nullable KeyWait find(Message message, long position) {
        for (Change change : byEpoch.values()) {
            Awaited awaited = change.barrier > position ? null : change.find(message);
            if (awaited != null) {
                return awaited.keys;
            }
        }
        return null;
    }

    /**
     * Copies the catalog's waits up to an epoch, which must have a barrier.
     *
     * @return the waits that have ended since the last call
     */
    List<KeyWait> follow(VirtualHost vhost, Barriers barriers, long lastEpoch) {
        Set<RingWait> unfinished = new TreeSet<>(RingWaits.OLDEST_FIRST);
        for (RingWait ringWait : vhost.ringWaits().awaitedBy(queue.id())) {
            if (ringWait.epoch() <= lastEpoch) {
                unfinished.add(ringWait);
                byEpoch.computeIfAbsent(
                                ringWait.epoch(), epoch -> new Change(vhost, ringWait, barriers.positionOf(epoch)))
                        .add(ringWait);
            }
        }
        List<KeyWait> ended = new ArrayList<>();
        byEpoch.values().removeIf(change -> {
            Collection<Awaited> waits = change.waits.values();
            waits.removeIf(awaited -> !unfinished.contains(awaited.ringWait) && ended.add(awaited.keys));
            return waits.isEmpty();
        });
        return ended;
    }

    /** The barrier of the oldest wait; {@link Backlog#NO_GATE} if there is none. */
    long firstBarrier() {
        return byEpoch.isEmpty() ? Backlog.NO_GATE : byEpoch.firstEntry().getValue().barrier;
    }

    Stream<Awaited> all() {
        return byEpoch.values().stream().flatMap(change -> change.waits.values().stream());
    }
}
