package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.ArrayDeque;

/**
 * Delays the writing of a queue's persistent messages briefly, while its consumers are about as fast as the disk. A
 * message that is acknowledged meanwhile is neither written nor deleted. A message is not confirmed while it is held
 * back. Only messages whose publisher waits for a confirm are held back, because that publisher knows what to send
 * again after a crash.
 *
 * <p>Any other call about messages first writes those that are held back. It belongs to the queue's loop. Reasons and
 * figures: {@code docs/decisions/0004-confirms.md}.
 */
public final class WriteBehindLog implements MessageLog {
    /** In the moving average, the newest sample has the weight {@code 1 / SMOOTHING}. */
    private static final int SMOOTHING = 16;

    private static final long NONE = -1;

    private final MessageLog log;
    private final WriteBehind shared;
    private final StoredTimes times;

    /**
     * The messages whose writes are delayed, by position. They are all newer than the messages in the wrapped log. The
     * first has not been consumed yet, but later ones may have been.
     */
    private final ArrayDeque<Held> held = new ArrayDeque<>(0);

    private final Probe untilGone = new Probe();
    private final Probe untilDurable = new Probe();

    /** The moving average of the time from a message's publication to its removal. */
    private long stayNanos = NONE;

    /** Consumers count as stalled if the sampled message (see {@link Probe}) stays in the queue this long. */
    private long stallNanos;

    private boolean isWatched;
    private boolean isStopped;

    private record Held(QueueEntry entry, int bytes, long dueAt) {}

    /** A sampled message whose time in the queue, or whose write to disk, is being measured. */
    private static final class Probe {
        private long position = NONE;
        private long startedAt;

        boolean isOut() {
            return position != NONE;
        }

        void start(QueueEntry entry, long now) {
            position = entry.position();
            startedAt = now;
        }

        long stop(long now) {
            position = NONE;
            return now - startedAt;
        }
    }

    /**
     * Wraps a log.
     *
     * @param shared the shared state of the queue's loop
     * @param times converts each entry's expiry at the moment of its write
     */
    public WriteBehindLog(MessageLog log, WriteBehind shared, StoredTimes times) {
        this.times = times;
        this.log = log;
        this.shared = shared;
    }

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        int unconfirmed = entry.confirm() == null ? 0 : entry.confirm().unconfirmed();
        if (unconfirmed == 0 || isStopped || !log.loads()) {
            return caughtUp().append(times.toLog(entry), persistent);
        }
        long now = shared.now();
        timeStay(entry, now);
        int bytes = entry.message().footprint();
        long patience = shared.patienceNanos(unconfirmed, bytes);
        if (stayNanos != NONE && stayNanos <= patience && shared.reserve(bytes, now)) {
            hold(new Held(entry, bytes, now + 2 * patience));
            return false;
        }
        if (!untilDurable.isOut()) {
            untilDurable.start(entry, now);
            shared.writing(now);
        }
        return caughtUp().append(times.toLog(entry), persistent);
    }

    private void timeStay(QueueEntry entry, long now) {
        if (untilGone.isOut() && now - untilGone.startedAt >= stallNanos) {
            stayed(untilGone.stop(now));
        }
        if (!untilGone.isOut()) {
            untilGone.start(entry, now);
            stallNanos = WriteBehind.maxHoldNanos(entry.footprint());
        }
    }

    /**
     * Updates the average time that messages stay in the queue. A stalled consumer raises it at once, and it falls
     * again only gradually.
     */
    private void stayed(long nanos) {
        if (stayNanos == NONE || nanos >= stallNanos) {
            stayNanos = Math.min(nanos, stallNanos);
        } else {
            stayNanos += (nanos - stayNanos) / SMOOTHING;
        }
    }

    private void hold(Held message) {
        held.add(message);
        if (!isWatched) {
            isWatched = true;
            shared.watch(this);
        }
    }

    /** Must be called with each {@link LogListener#durable} notification. */
    public void durable(long position) {
        if (untilDurable.isOut() && untilDurable.position <= position) {
            shared.written(untilDurable.stop(shared.now()));
        }
    }

    @Override
    public void delete(long position) {
        if (position == untilGone.position) {
            stayed(untilGone.stop(shared.now()));
        }
        if (held.isEmpty() || position < held.element().entry.position()) {
            log.delete(position);
        }
        while (!held.isEmpty() && !held.element().entry.logged()) {
            shared.release(held.remove().bytes);
        }
    }

    /**
     * Writes all held messages if one is due, since writing the others too needs no extra flush. Returns whether any
     * are still held.
     */
    boolean tick(long now) {
        for (Held message : held) {
            if (message.entry.logged() && now - message.dueAt >= 0) {
                caughtUp();
                break;
            }
        }
        isWatched = !held.isEmpty();
        return isWatched;
    }

    /** Writes the held messages, and holds nothing back from now on. */
    public void stop() {
        isStopped = true;
        caughtUp();
    }

    /** Writes the held messages that have not been consumed, and returns the wrapped log. */
    private MessageLog caughtUp() {
        while (!held.isEmpty()) {
            Held first = held.remove();
            shared.release(first.bytes);
            if (first.entry.logged()) {
                log.append(times.toLog(first.entry), true);
            }
        }
        return log;
    }

    @Override
    public void detachEntries() {
        caughtUp();
    }

    @Override
    public boolean hasDelayedWrites() {
        return !held.isEmpty();
    }

    @Override
    public void deleteAll(long first, long last) {
        caughtUp().deleteAll(first, last);
    }

    @Override
    public void returned(QueueEntry entry) {
        caughtUp().returned(entry);
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        caughtUp().annotated(times.toLog(entry), persistent);
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        caughtUp().died(entry, reason);
    }

    @Override
    public void deleteQueue() {
        caughtUp().deleteQueue();
    }

    @Override
    public boolean loads() {
        return log.loads();
    }

    @Override
    public void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
        caughtUp().load(from, priorities, maxMessages, maxBytes, ticket);
    }

    @Override
    public void load(long[] positions, int maxBytes, int ticket) {
        caughtUp().load(positions, maxBytes, ticket);
    }

    @Override
    public void saveTable(byte[] table) {
        log.saveTable(table); // Held messages need not be written first.
    }

    @Override
    public void read(long from, int maxMessages, int maxBytes, Receiver<LogListener.Loaded> receiver) {
        caughtUp().read(from, maxMessages, maxBytes, receiver);
    }

    @Override
    public void recover(QueueSettings settings, Receiver<LogListener.Recovered> receiver) {
        caughtUp().recover(settings, receiver);
    }

    @Override
    public void whenSafe(Runnable action) {
        caughtUp().whenSafe(action);
    }

    @Override
    public boolean hasLaggingFollower() {
        return log.hasLaggingFollower();
    }

    @Override
    public String alarm() {
        return log.alarm();
    }
}
