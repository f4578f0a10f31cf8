package io.jumpmq.broker.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Releases the messages of a {@link DelayBacklog} when they are due, and deletes each once its destinations have confirmed it.
 *
 * <p>A message that fails stays in memory, and later ones pass it on their way to other destinations. A retry first waits for all
 * answers, and then sends the failed messages in due order, so that a destination that comes back gets them in that order.
 */
final class DelayFeed implements Feed {
    static final long RETRY_MILLIS = 1_000;

    /** Nothing more is released while the messages that are in flight or have failed take this much memory. */
    static final long MAX_TAKEN_BYTES = 16 << 20;

    /** Timers do not follow the system clock, so the feed reads that at least this often while messages are pending. */
    private static final long CLOCK_CHECK_MILLIS = 1_000;

    private final DelayBacklog pending;
    private final DelayOutput delays;
    private final QueueOutput output;
    private final QueueLimits limits;
    private final DelayOutput.Answer answer = this::answered;

    private final List<QueueEntry> failed = new ArrayList<>(0);
    private final PriorityQueue<QueueEntry> retrying = new PriorityQueue<>(1, DelayBacklog.BY_DUE_TIME);
    private int unanswered;
    private long retryAtMillis = QueueEntry.NEVER;
    private long deadlineMillis = QueueEntry.NEVER;

    DelayFeed(QueueSettings settings, DelayBacklog pending, DelayOutput delays, QueueOutput output) {
        this.limits = new QueueLimits(settings);
        this.pending = pending;
        this.delays = delays;
        this.output = output;
    }

    @Override
    public void deliver(Deliveries deliveries, long nowMillis) {
        release(nowMillis);
    }

    @Override
    public void followUp(Deliveries deliveries, long nowMillis) {
        release(nowMillis);
    }

    @Override
    public long nextDeadline() {
        return deadlineMillis;
    }

    private void release(long nowMillis) {
        if (retryAtMillis <= nowMillis) {
            if (unanswered > 0) {
                deadlineMillis = QueueEntry.NEVER;
                return;
            }
            retryAtMillis = QueueEntry.NEVER;
            retrying.addAll(failed);
            failed.clear();
            delays.retry();
        }
        while (!retrying.isEmpty() && delays.hasCredit()) {
            send(retrying.remove());
        }
        long waitMillis = retrying.isEmpty() ? releaseDue() : QueueEntry.NEVER;
        deadlineMillis = Math.min(retryAtMillis, QueueLimits.later(nowMillis, waitMillis));
    }

    /** Returns how long to wait for the next message; {@link QueueEntry#NEVER} if another event continues the work. */
    private long releaseDue() {
        long wallMillis = delays.wallMillis();
        long dueMillis = pending.nextDueMillis();
        for (; dueMillis <= wallMillis; dueMillis = pending.nextDueMillis()) {
            if (pending.takenFootprint() >= MAX_TAKEN_BYTES || !delays.hasCredit()) {
                return QueueEntry.NEVER;
            } else if (pending.head() == null) {
                pending.load(wallMillis, output.keepBytes());
            } else {
                send(pending.take());
            }
        }
        return dueMillis == QueueEntry.NEVER ? dueMillis : Math.min(CLOCK_CHECK_MILLIS, dueMillis - wallMillis);
    }

    private void send(QueueEntry entry) {
        if (pending.isTaken(entry)) { // Else the queue was cleared meanwhile.
            unanswered++;
            delays.release(entry, answer);
        }
    }

    private void answered(QueueEntry entry, boolean isDone, long nowMillis) {
        unanswered--;
        if (pending.isTaken(entry) && isDone) {
            pending.done(entry);
        } else if (pending.isTaken(entry)) {
            failed.add(entry);
        }
        if (!isDone) {
            retryAtMillis = Math.min(retryAtMillis, nowMillis + RETRY_MILLIS);
        }
        release(nowMillis);
    }

    @Override
    public QueueLimits limits() {
        return limits;
    }

    // No policy applies to a holding queue, and it has no consumers.

    @Override
    public void adopt(QueueSettings settings, long nowMillis) {}

    @Override
    public void dropOverflow() {}

    @Override
    public void dropExpired(long nowMillis) {}

    @Override
    public @Nullable QueueConsumer passThrough(QueueEntry entry) {
        return null;
    }

    @Override
    public @Nullable QueueEntry fetch(long nowMillis) {
        return null;
    }

    @Override
    public boolean awaitsLoad(boolean accumulates, long nowMillis) {
        return false;
    }

    @Override
    public boolean isLoading() {
        return false;
    }

    @Override
    public boolean isLoadingFor(QueueConsumer consumer) {
        return false;
    }
}
