package io.jumpmq.broker.queue.consumer;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next consumer: the highest priority first, and among equals the one that has waited longest. Each
 * priority has a doubly linked list through the consumers themselves, so that a choice costs the same with two
 * consumers as with two thousand.
 */
public final class RoundRobin {
    /** The most consumers that are compared to find the least busy one for a delivery. */
    public static final int MAX_COMPARED = 64;

    /** The consumers of one priority. */
    public static final class Rank {
        private final int priority;

        /** The number of consumers of this priority, with or without capacity. */
        private int members;

        @Nullable private QueueConsumer first;

        @Nullable private QueueConsumer last;

        private boolean isReady;

        private Rank(int priority) {
            this.priority = priority;
        }
    }

    private static final Comparator<Rank> HIGHEST_FIRST = (one, other) -> Integer.compare(other.priority, one.priority);

    private final Map<Integer, Rank> ranks = new HashMap<>(0);

    /** The ranks that may have a consumer in the rotation. An empty one is removed only when it is in another's way. */
    private final NavigableSet<Rank> ready = new TreeSet<>(HIGHEST_FIRST);

    /** The next consumer; null if none has capacity. */
    public @Nullable QueueConsumer first() {
        while (ready.size() > 1 && ready.first().first == null) {
            setAside(ready.first());
        }
        return ready.isEmpty() ? null : ready.first().first;
    }

    /** The {@link #first} consumer and the others of its priority, in the order of the rotation. */
    public List<QueueConsumer> ofHighestPriority() {
        List<QueueConsumer> consumers = new ArrayList<>();
        for (QueueConsumer consumer = first(); consumer != null; consumer = consumer.next) {
            consumers.add(consumer);
        }
        return consumers;
    }

    private void setAside(Rank rank) {
        ready.remove(rank);
        rank.isReady = false;
    }

    /**
     * Returns the consumer with capacity that has the fewest unsettled deliveries, among this one and the next few of
     * its priority. Among equals, the earliest in the rotation wins.
     */
    public static QueueConsumer leastBusyFrom(QueueConsumer first) {
        QueueConsumer best = first;
        QueueConsumer other = first.next;
        for (int compared = 1; other != null && best.unacknowledged() > 0 && compared < MAX_COMPARED; compared++) {
            best = other.hasRoom() && other.unacknowledged() < best.unacknowledged() ? other : best;
            other = other.next;
        }
        return best;
    }

    /** Registers a consumer. It is not chosen until it {@linkplain #join joins} the rotation. */
    public void enter(QueueConsumer consumer) {
        Rank rank = ranks.computeIfAbsent(consumer.priority(), Rank::new);
        rank.members++;
        consumer.rank = rank;
    }

    /** Forgets a consumer. */
    public void exit(QueueConsumer consumer) {
        leave(consumer);
        Rank rank = consumer.rank;
        if (rank != null && --rank.members == 0) {
            ranks.remove(rank.priority);
            setAside(rank);
        }
        consumer.rank = null;
    }

    /**
     * Puts a consumer at the end of its priority's list. It has no effect if the consumer is not registered or has
     * already joined.
     */
    public void join(QueueConsumer consumer) {
        Rank rank = consumer.rank;
        if (rank == null || consumer.inRotation) {
            return;
        }
        QueueConsumer last = rank.last;
        consumer.previous = last;
        if (last == null) {
            rank.first = consumer;
        } else {
            last.next = consumer;
        }
        rank.last = consumer;
        consumer.inRotation = true;
        if (!rank.isReady) {
            rank.isReady = true;
            ready.add(rank);
        }
    }

    /** Takes a consumer out of the rotation, until it joins again. */
    public void leave(QueueConsumer consumer) {
        Rank rank = consumer.rank;
        if (rank == null || !consumer.inRotation) {
            return;
        }
        QueueConsumer previous = consumer.previous;
        QueueConsumer next = consumer.next;
        if (previous == null) {
            rank.first = next;
        } else {
            previous.next = next;
        }
        if (next == null) {
            rank.last = previous;
        } else {
            next.previous = previous;
        }
        consumer.previous = null;
        consumer.next = null;
        consumer.inRotation = false;
    }
}
