package io.jumpmq.broker.queue.delay;

import io.jumpmq.broker.queue.backlog.DelayOutput;
import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import org.jspecify.annotations.Nullable;

/** Hands the messages of a {@link DelayBacklog} to {@link Forwarding} when they are due. */
public final class DelayFeed implements Feed {
    private final DelayBacklog pending;
    private final DelayOutput delays;
    private final QueueOutput output;
    private final QueueLimits limits;
    private final Forwarding forwarding;
    private long deadlineMillis = QueueEntry.NEVER;

    public DelayFeed(
            QueueSettings settings,
            DelayBacklog pending,
            Forwarding forwarding,
            DelayOutput delays,
            QueueOutput output) {
        this.forwarding = forwarding;
        this.limits = new QueueLimits(settings);
        this.pending = pending;
        this.delays = delays;
        this.output = output;
    }

    @Override
    public @Nullable QueueConsumer receiverOfRelayed(QueueEntry entry, long nowMillis) {
        return null;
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
        deadlineMillis = QueueLimits.later(nowMillis, releaseDue());
    }

    /**
     * Forwards the messages that are due. Returns how long to wait for the next one; {@link QueueEntry#NEVER} if no
     * timer is needed.
     */
    private long releaseDue() {
        long clockMillis = delays.clockMillis();
        long dueMillis = pending.nextDueMillis();
        for (; dueMillis <= clockMillis; dueMillis = pending.nextDueMillis()) {
            if (!delays.hasCredit()) {
                return QueueEntry.NEVER;
            } else if (pending.head() == null) {
                pending.load(clockMillis, output.keepBytes());
            } else {
                forwarding.send(pending.take(), true);
            }
        }
        return dueMillis == QueueEntry.NEVER ? dueMillis : dueMillis - clockMillis;
    }

    @Override
    public QueueLimits limits() {
        return limits;
    }

    @Override
    public void adopt(QueueSettings settings, long nowMillis) {
        pending.followClock(forwarding.paging);
    }

    // A delayed exchange's internal queue has no policy and no consumers.

    @Override
    public void dropOverflow() {}

    @Override
    public void dropExpired(long nowMillis) {}

    @Override
    public @Nullable QueueConsumer passThrough(QueueEntry entry) {
        return null;
    }

    @Override
    public @Nullable QueueEntry fetch(Recipient recipient, long nowMillis) {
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
