package io.jumpmq.broker.queue.delay;

import io.jumpmq.broker.message.Delay;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.DelayOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.forward.ForwardPaging;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Stamp;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The pending messages of a delayed exchange, by due time and then by position. An entry's {@link
 * QueueEntry#expiresAtMillis} is its due time, so the log stores and replicates that like any expiry. A message is
 * included in the counts until its destinations have confirmed it.
 */
public final class DelayBacklog implements Backlog {
    private static final Comparator<QueueEntry> BY_DUE_TIME =
            Comparator.comparingLong(QueueEntry::expiresAtMillis).thenComparingLong(QueueEntry::position);

    private final DelayOutput delays;
    private final StoredTimes times;
    private final Sum total;
    private final DelayPaging paging;

    private final TreeSet<QueueEntry> resident = new TreeSet<>(BY_DUE_TIME);
    private long residentBytes;

    /** The {@link StoredTimes#offsetMillis} for which the due times in memory hold. */
    private long offsetMillis;

    /**
     * Creates an empty backlog.
     *
     * @param total counts the messages in this backlog, and those that have left it but are still being forwarded
     */
    public DelayBacklog(QueueStorage storage, DelayOutput delays, Sum total) {
        this.total = total;
        this.delays = delays;
        this.times = storage.times();
        this.offsetMillis = times.offsetMillis();
        this.paging = new DelayPaging(storage, total, this::keep);
    }

    @Override
    public int count() {
        return total.count();
    }

    @Override
    public long bytes() {
        return total.bytes();
    }

    @Override
    public long lagBytes() {
        return 0;
    }

    @Override
    public boolean isStopped() {
        return paging.isStopped();
    }

    @Override
    public @Nullable QueueEntry head() {
        return resident.isEmpty() || paging.mayPrecede(resident.first()) ? null : resident.first();
    }

    /** When the first message is due; {@link QueueEntry#NEVER} if there is none, or a load must finish first. */
    long nextDueMillis() {
        QueueEntry head = head();
        return head == null ? paging.nextDueMillis() : head.expiresAtMillis();
    }

    @Override
    public long firstPosition() {
        return total.count() == 0 ? Long.MAX_VALUE : 0;
    }

    /**
     * Creates an entry that expires at the message's due time. The message's own TTL starts only in its destination
     * queue.
     */
    @Override
    public QueueEntry newEntry(
            Message message, long position, long expiresAtMillis, @Nullable Stamp stamp, long nowMillis) {
        long dueMillis = delays.clockMillis() + Delay.millis(message) + 1; // Add 1, because the clock rounds down.
        return QueueEntry.of(message, position, dueMillis, 0, stamp);
    }

    @Override
    public void append(QueueEntry entry) {
        total.add(1, entry.bodyBytes());
        keep(entry);
    }

    private void keep(QueueEntry entry) {
        resident.add(entry);
        residentBytes += entry.footprint();
    }

    /** Removes the {@link #head}, which must be in memory, so that it can be routed. */
    QueueEntry take() {
        QueueEntry entry = Objects.requireNonNull(resident.pollFirst());
        residentBytes -= entry.footprint();
        return entry;
    }

    /**
     * Follows a step of the system clock, if there was one.
     *
     * @param forwarded the messages that have left this backlog. Their due times must follow too, because the log
     *     stores them again when only some destinations have confirmed a message
     */
    void followClock(ForwardPaging forwarded) {
        long stepMillis = times.offsetMillis() - offsetMillis;
        if (stepMillis != 0) {
            offsetMillis += stepMillis;
            List<QueueEntry> entries = List.copyOf(resident);
            resident.clear();
            entries.forEach(entry -> times.applyStep(entry, stepMillis));
            resident.addAll(entries);
            paging.followStep(stepMillis);
            forwarded.forEachHeld(entry -> times.applyStep(entry, stepMillis));
        }
    }

    /** Loads paged-out messages that are due, unless a load is in flight. */
    void load(long clockMillis, long keepBytes) {
        paging.load(clockMillis, keepBytes);
    }

    @Override
    public void forEachHeld(Consumer<QueueEntry> visitor) {
        resident.forEach(visitor);
    }

    @Override
    public void clear(Consumer<QueueEntry> held) {
        while (!resident.isEmpty()) {
            QueueEntry entry = take();
            total.add(-1, -entry.bodyBytes());
            held.accept(entry);
        }
        paging.clear();
    }

    @Override
    public void pageOut(long keepBytes) {
        while (residentBytes > keepBytes) {
            QueueEntry last = Objects.requireNonNull(resident.pollLast());
            residentBytes -= last.footprint();
            paging.pageOut(last);
        }
    }

    @Override
    public void resume() {
        paging.resume();
    }

    @Override
    public void recover(LogListener.Recovered found) {
        paging.recover(found);
    }

    @Override
    public void loaded(LogListener.Loaded loaded) {
        paging.loaded(loaded);
    }

    // A delayed exchange's internal queue has no consumers, so no message is delivered or requeued.

    @Override
    public void restore(QueueEntry entry) {
        throw new IllegalStateException("a holding queue has no deliveries");
    }

    @Override
    public @Nullable QueueEntry remove(LogListener.Stored stored) {
        return null;
    }

    @Override
    public void markSeen(QueueEntry entry) {}

    @Override
    public long noteSeen(boolean hasUnacknowledged, long nextPosition) {
        return -1;
    }
}
