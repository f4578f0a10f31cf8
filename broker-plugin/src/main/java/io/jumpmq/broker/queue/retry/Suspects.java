package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the message that crashes consumer processes (<i>workers</i>). When a worker dies, each of its unsettled
 * messages becomes a <i>suspect</i>, and is next delivered alone in a <i>trial</i>: its consumer gets nothing more
 * until it has settled that message. If a worker dies again, it then holds only that delivery.
 *
 * <p>A worker may have other consumers, too, whose messages could be the cause. So suspects whose worker died during
 * their trial go into a further <i>round</i> of trials, in which the whole queue runs only one trial at a time.
 *
 * <p>A consumer that acknowledges in batches would never settle a single message, so a trial has a timeout. The timeout
 * grows with each round, for messages that take long to crash their worker.
 */
public final class Suspects {
    /** The timeout of a trial, by round. */
    private static final long[] ALONE_MILLIS = {5_000, 30_000, 300_000};

    private static final int LAST_ROUND = ALONE_MILLIS.length - 1;
    private static final int SUSPECT_BYTES = 104;

    /** Whether a suspect has been on trial since it was last requeued, and whether that trial timed out. */
    private enum Trial {
        NONE,
        ALONE,
        TIMED_OUT
    }

    private static final class Suspect {
        final long position;
        int round;

        /**
         * How often the message was delivered and requeued. It is kept here because paging the message out loses it.
         */
        int acquiredCount;

        Trial trial = Trial.NONE;
        long timeoutAtMillis;

        /** The consumer that has the message on trial; null if there is none. */
        @Nullable QueueConsumer consumer;

        Suspect(long position) {
            this.position = position;
        }
    }

    private final Consumer<QueueConsumer> resume;
    private final Map<Long, Suspect> byPosition = new HashMap<>();

    /**
     * The unsettled trials, by consumer. One that has timed out stays here until it is settled. Meanwhile its consumer
     * starts no other trial, and so can receive enough messages to acknowledge a batch.
     */
    private final Map<QueueConsumer, Suspect> trials = new HashMap<>();

    /** The trials that have not timed out. Their consumers are held back. */
    private final TreeSet<Suspect> running =
            new TreeSet<>(Comparator.<Suspect>comparingLong(suspect -> suspect.timeoutAtMillis)
                    .thenComparingLong(suspect -> suspect.position));

    /** The running trial of a second or later round, of which there is at most one; null if there is none. */
    private @Nullable Suspect retrial;

    /**
     * The consumers that are held back until the {@link #retrial} ends, because their next message needs such a trial
     * too.
     */
    private final List<QueueConsumer> awaitingRetrial = new ArrayList<>();

    /** @param resume receives each consumer that is no longer held back */
    Suspects(Consumer<QueueConsumer> resume) {
        this.resume = resume;
    }

    /**
     * Returns whether a consumer may get this message now, and starts a trial if it is a suspect. If so, the caller
     * must deliver it. If not, the consumer is held back.
     */
    public boolean admit(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
        Suspect suspect = find(entry);
        if (suspect == null || consumer.noAck() || trials.containsKey(consumer)) {
            return true;
        }
        consumer.setHeldBack(true);
        if (suspect.round > 0) {
            if (retrial != null) {
                awaitingRetrial.add(consumer);
                return false;
            }
            retrial = suspect;
        }
        start(suspect, consumer, nowMillis);
        return true;
    }

    /** Starts the trial of another queue's suspect, which this queue relays to a consumer that is not held back. */
    public void tryRelayed(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
        if (!consumer.noAck() && !trials.containsKey(consumer)) {
            consumer.setHeldBack(true);
            start(byPosition.computeIfAbsent(entry.position(), Suspect::new), consumer, nowMillis);
        }
    }

    /** Whether the message at this position is a suspect in the second or a later round. */
    public boolean isRepeated(long position) {
        Suspect suspect = byPosition.get(position);
        return suspect != null && suspect.round > 0;
    }

    private void start(Suspect suspect, QueueConsumer consumer, long nowMillis) {
        suspect.trial = Trial.ALONE;
        suspect.consumer = consumer;
        suspect.timeoutAtMillis = nowMillis + ALONE_MILLIS[suspect.round];
        trials.put(consumer, suspect);
        running.add(suspect);
    }

    /** Ends a delivery's trial, if it has one, however the consumer has settled it. */
    public void endTrial(QueueEntry entry) {
        Suspect suspect = find(entry);
        if (suspect != null && suspect.consumer != null) {
            stop(suspect);
            trials.remove(suspect.consumer);
            suspect.consumer = null;
        }
    }

    private void stop(Suspect suspect) {
        if (running.remove(suspect)) {
            letGo(Objects.requireNonNull(suspect.consumer));
        }
        if (retrial == suspect) {
            retrial = null;
            awaitingRetrial.forEach(this::letGo);
            awaitingRetrial.clear();
        }
    }

    private void letGo(QueueConsumer consumer) {
        consumer.setHeldBack(false);
        resume.accept(consumer);
    }

    /**
     * Notes that a worker has died while it held this message, and returns whether the message counts as the cause.
     *
     * @param wasFetched whether the message went to a {@code basic.get} or was relayed. This queue cannot make such a
     *     client take only one message, so fetching a suspect always counts as a trial
     */
    boolean accuse(QueueEntry entry, Settlement how, boolean wasFetched) {
        boolean wasSuspect = find(entry) != null;
        Suspect suspect = byPosition.computeIfAbsent(entry.position(), Suspect::new);
        Trial trial = wasFetched && wasSuspect ? Trial.ALONE : suspect.trial;
        suspect.trial = Trial.NONE;
        suspect.acquiredCount = entry.acquiredCount();
        if (how == Settlement.ABANDON) {
            return true;
        } else if (trial == Trial.NONE) {
            return false;
        } else if (suspect.round < (trial == Trial.ALONE ? 1 : LAST_ROUND)) {
            suspect.round++;
            return false;
        }
        return how == Settlement.PRIME_SUSPECT;
    }

    /** Discards the result of a trial, because the broker itself has requeued the message. */
    void released(QueueEntry entry) {
        Suspect suspect = find(entry);
        if (suspect != null) {
            suspect.trial = Trial.NONE;
        }
    }

    void recall(QueueEntry entry) {
        Suspect suspect = find(entry);
        if (suspect != null) {
            entry.raiseCounts(suspect.acquiredCount, 0);
        }
    }

    /** Stops suspecting a message, because it has left the queue or a consumer has requeued it without dying. */
    void forget(QueueEntry entry) {
        Suspect suspect = byPosition.isEmpty() ? null : byPosition.remove(entry.position());
        assert suspect == null || suspect.consumer == null : "a trial outlasts its suspect";
    }

    void forget(LongPredicate hasLeft) {
        byPosition.values().removeIf(suspect -> suspect.consumer == null && hasLeft.test(suspect.position));
    }

    private @Nullable Suspect find(QueueEntry entry) {
        return byPosition.isEmpty() ? null : byPosition.get(entry.position());
    }

    long nextTimeoutMillis() {
        return running.isEmpty() ? QueueEntry.NEVER : running.first().timeoutAtMillis;
    }

    void timeOut(long nowMillis) {
        while (!running.isEmpty() && running.first().timeoutAtMillis <= nowMillis) {
            running.first().trial = Trial.TIMED_OUT;
            stop(running.first());
        }
    }

    /** The memory that it takes. Any thread may call it. */
    long footprint() {
        return (long) byPosition.size() * SUSPECT_BYTES;
    }

    void close() {
        byPosition.clear();
        trials.clear();
        running.clear();
        retrial = null;
        awaitingRetrial.clear();
    }
}
