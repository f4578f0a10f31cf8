package io.jumpmq.broker.queue.consumer;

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

        @Nullable private Rank lower;

        private Rank(int priority) {
            this.priority = priority;
        }
    }

    @Nullable private Rank highest;

    /** The next consumer; null if none has capacity. */
    public @Nullable QueueConsumer first() {
        for (Rank rank = highest; rank != null; rank = rank.lower) {
            if (rank.first != null) {
                return rank.first;
            }
        }
        return null;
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
        Rank rank = rankOf(consumer.priority());
        rank.members++;
        consumer.rank = rank;
    }

    /** Forgets a consumer. */
    public void exit(QueueConsumer consumer) {
        leave(consumer);
        Rank rank = consumer.rank;
        if (rank != null && --rank.members == 0) {
            remove(rank);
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

    private Rank rankOf(int priority) {
        Rank above = null;
        Rank rank = highest;
        while (rank != null && rank.priority > priority) {
            above = rank;
            rank = rank.lower;
        }
        if (rank != null && rank.priority == priority) {
            return rank;
        }
        Rank added = new Rank(priority);
        added.lower = rank;
        putBelow(above, added);
        return added;
    }

    private void remove(Rank rank) {
        Rank above = null;
        Rank at = highest;
        while (at != null && at != rank) {
            above = at;
            at = at.lower;
        }
        putBelow(above, rank.lower);
    }

    /**
     * Links {@code rank} into the list of priorities directly below {@code above}, or as the highest if {@code above}
     * is null.
     */
    private void putBelow(@Nullable Rank above, @Nullable Rank rank) {
        if (above == null) {
            highest = rank;
        } else {
            above.lower = rank;
        }
    }
}
