package io.jumpmq.broker.queue;

import org.jspecify.annotations.Nullable;

/** Keeps the head of a {@link Backlog} deliverable: drops what is expired or over the length limit, and loads what is paged out. */
final class BacklogHead {
    private final Backlog ready;
    private final UnackedMessages unacked;
    private final DeadLettering deadLetters;
    private final QueueStorage storage;
    private final QueueOutput output;
    private QueueLimits limits;

    BacklogHead(
            QueueSettings settings,
            Backlog ready,
            UnackedMessages unacked,
            DeadLettering deadLetters,
            QueueStorage storage,
            QueueOutput output) {
        this.limits = new QueueLimits(settings);
        this.ready = ready;
        this.unacked = unacked;
        this.deadLetters = deadLetters;
        this.storage = storage;
        this.output = output;
    }

    void adopt(QueueSettings settings) {
        limits = new QueueLimits(settings);
    }

    QueueLimits limits() {
        return limits;
    }

    /** Drops the oldest messages while the queue is over its length limit. */
    void dropOverflow() {
        while (limits.requireDrop(ready.count(), ready.bytes())) {
            if (ready.head() == null) {
                load(ready.next(), deadLetters.isBehind());
                return;
            }
            deadLetters.die(ready.take(), DeathReason.MAXLEN);
        }
    }

    /**
     * Drops expired messages from the head; one behind another message waits until it gets there. Paged-out messages are not loaded
     * for this while dead letters wait, because the log is read faster than these are written.
     */
    void dropExpired(long nowMillis) {
        while (ready.count() > 0) {
            PagedSequence first = ready.nextToExpire(nowMillis, !deadLetters.isBehind());
            if (first == null || first.headExpiresAtMillis() > nowMillis) {
                return;
            } else if (first.head() != null) {
                deadLetters.die(first.take(), DeathReason.EXPIRED);
            } else {
                load(first, true);
            }
        }
    }

    /** When {@link #dropExpired} has something to do. */
    long nextExpiryMillis() {
        PagedSequence first = ready.nextToExpire(Long.MIN_VALUE, !deadLetters.isBehind());
        return first == null ? QueueEntry.NEVER : first.headExpiresAtMillis();
    }

    /** The next message that has not expired; null if none is ready, or it is paged out. */
    @Nullable QueueEntry next(long nowMillis) {
        dropExpired(nowMillis);
        return ready.head();
    }

    /** See {@link MessageQueue#awaitsLoad}. */
    boolean awaitsLoad(boolean accumulates, long nowMillis) {
        if (next(nowMillis) != null || ready.count() == 0) {
            return false;
        }
        load(ready.next(), accumulates);
        return !ready.next().isStopped();
    }

    /** Loads the head for consumers, and more only while they take messages: otherwise loading and paging out could alternate forever. */
    void readAhead(boolean hasDelivered) {
        if (storage.pagedOut.count > 0 && ready.next().isRunningLow() && (hasDelivered || ready.head() == null)) {
            load(ready.next(), true);
        }
    }

    private void load(PagedSequence sequence, boolean accumulates) {
        long outstanding = unacked.bytes() + storage.headerBytes() + deadLetters.indexBytes() + sequence.nextBytes();
        sequence.load(PagedSequence.MAX_LOAD_MESSAGES, ready.share(output.keepBytes()), accumulates ? outstanding : 0);
    }
}
