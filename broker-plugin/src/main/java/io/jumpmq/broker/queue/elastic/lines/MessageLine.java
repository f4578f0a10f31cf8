package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.turns.Turns;
import io.jumpmq.broker.queue.index.PositionList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Ready messages in the order of their positions, each in memory or paged out. */
public abstract sealed class MessageLine permits SharedLine, KeyLine, UnsortedLine {
    private final PositionList pagedOut = new PositionList();

    // The ready messages in memory, linked by ascending position.
    private @Nullable BucketEntry first;
    private @Nullable BucketEntry last;
    private int inMemory;

    /**
     * The message that was inserted last, or that preceded the last one removed. Loads, requeues and purges work in
     * ascending order, so the next search starts here.
     */
    private @Nullable BucketEntry inserted;

    private long seen = -1;

    /** The position of a message that cannot be read, and at which deliveries from this line stop. */
    private long stopsAt = -1;

    /** Whether it is among the {@link ResidentLines}. */
    private boolean isResident;

    /** The number of the last load that asked for its messages. */
    private long lastLoad = -1;

    /** The shared line that it is, or is a part of. */
    public abstract SharedLine shared();

    /** The {@linkplain Turns#dueRank rank} of its first message if that has waited for a retry or a trial, and is due. */
    long dueRank() {
        return Turns.NOT_DUE;
    }

    /** When a delay ended that does not count as a wait of its first message; {@link Long#MIN_VALUE} if there was none. */
    public long delayedUntilMillis() {
        return Long.MIN_VALUE;
    }

    /** Whether its first message has been delivered before. That is known even if the message is paged out. */
    public boolean isRetry() {
        BucketEntry head = head();
        return head == null ? dueRank() != Turns.NOT_DUE : head.acquiredCount() > 0;
    }

    public PositionList pagedOut() {
        return pagedOut;
    }

    /** Messages up to this position may have been delivered before, so they are marked as redelivered when they are loaded. */
    public long seen() {
        return seen;
    }

    public void markSeen(long position) {
        seen = Math.max(seen, position);
    }

    /** Stops its deliveries at a message that cannot be read. */
    public void stopAt(long position) {
        stopsAt = position;
    }

    boolean isAtUnreadable() {
        return headPosition() == stopsAt;
    }

    /** Sets whether it is among the {@link ResidentLines}, and returns whether that has changed. */
    boolean setResident(boolean on) {
        boolean changes = on != isResident;
        isResident = on;
        return changes;
    }

    /** Notes that the load with this number asks for its messages. */
    public void joinLoad(long number) {
        lastLoad = number;
    }

    public boolean isInLoad(long number) {
        return lastLoad == number;
    }

    public int count() {
        return inMemory + pagedOut.size();
    }

    /** The position of the oldest message; {@link PositionList#NONE} if the line is empty. */
    public long headPosition() {
        return first == null ? pagedOut.first() : Math.min(first.position(), pagedOut.first());
    }

    /** The position of the newest message in memory; -1 if there is none. */
    long lastPositionInMemory() {
        return last == null ? -1 : last.position();
    }

    /** The oldest message; null if there is none, or it is paged out. */
    public @Nullable BucketEntry head() {
        return first != null && first.position() < pagedOut.first() ? first : null;
    }

    /** Whether the oldest message is paged out and can be read. */
    public boolean needsLoad() {
        return pagedOut.size() > 0 && head() == null && pagedOut.first() != stopsAt;
    }

    void insert(BucketEntry entry) {
        long position = entry.position();
        BucketEntry before = last != null && last.position() < position ? last : before(position);
        if (before == null) {
            entry.link(first);
            first = entry;
        } else {
            entry.link(before.next());
            before.link(entry);
        }
        if (entry.next() == null) {
            last = entry;
        } else {
            inserted = entry;
        }
        inMemory++;
    }

    /** Removes a message from memory; null if it is not there. */
    public @Nullable BucketEntry remove(long position) {
        BucketEntry before = before(position);
        BucketEntry entry = before == null ? first : before.next();
        if (entry == null || entry.position() != position) {
            return null;
        } else if (before == null) {
            first = entry.next();
        } else {
            before.link(entry.next());
        }
        last = last == entry ? before : last;
        inserted = before != null || inserted == entry ? before : inserted;
        entry.link(null);
        inMemory--;
        return entry;
    }

    /** The last message in memory below a position. */
    private @Nullable BucketEntry before(long position) {
        BucketEntry found = inserted != null && inserted.position() < position ? inserted : null;
        for (BucketEntry next = found == null ? first : found.next();
                next != null && next.position() < position;
                next = next.next()) {
            found = next;
        }
        return found;
    }

    public void forEachInMemory(Consumer<? super BucketEntry> visitor) {
        for (BucketEntry entry = first; entry != null; entry = entry.next()) {
            visitor.accept(entry);
        }
    }

    /** Visits the messages in memory, the oldest first, until the visitor returns false. */
    public void visitInMemory(Predicate<? super BucketEntry> visitor) {
        BucketEntry entry = first;
        while (entry != null && visitor.test(entry)) {
            entry = entry.next();
        }
    }

    /** Removes the messages in memory, the oldest first. */
    public void takeFromMemory(Consumer<? super BucketEntry> taker) {
        for (BucketEntry entry = first; entry != null; entry = first) {
            remove(entry.position());
            taker.accept(entry);
        }
    }
}
