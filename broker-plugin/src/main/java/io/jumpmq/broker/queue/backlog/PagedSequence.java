package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Messages in the order of their positions, each either in memory or paged out to the log. A queue has one sequence for
 * each priority, and one for dead letters that wait.
 *
 * <p>Messages normally leave at the head; {@link #remove} takes one from any place. Publishing and taking cost O(1).
 * Inserting a requeued or loaded message costs O(log n), for n messages in memory. At most one load is in flight.
 */
public final class PagedSequence {
    /**
     * The id that the sequence of dead letters uses in its load requests to the log (their {@code ticket}). Any other
     * sequence uses its index in the {@link PriorityBacklog}.
     */
    public static final int DEAD = -1;

    private static final long UNKNOWN = Long.MIN_VALUE;

    /** A load in flight: the range that it covers. */
    private record Load(long first, long last) {
        static final Load OF_OVERTAKEN = new Load(-1, -1);
    }

    private final int ticket;
    private final Priorities priorities;
    private final QueueStorage storage;

    /** The number and size of the messages in all sequences of the backlog. */
    private final Sum total;

    /** The newly published messages in memory. They follow all paged-out ones. */
    private final EntryList published = new EntryList();

    /** All other messages in memory, such as requeued and loaded ones. */
    private final PriorityQueue<QueueEntry> inserted =
            new PriorityQueue<>(1, (left, right) -> Long.compare(left.position(), right.position()));

    private final PagedPositions positions = new PagedPositions();

    /** Null until a message has been {@linkplain #takeAside set aside}. */
    private @Nullable OvertakenPositions overtaken;

    private final Pager pager;
    private int heldCount;

    // The footprints of all messages in memory, and of the inserted ones.
    private long heldBytes;
    private long insertedBytes;

    /** The highest position that has been taken from this sequence. */
    private long taken = -1;

    /**
     * A message at or below this position is recorded individually when it is paged out. It must not become part of a
     * wide range of positions, because the log may have other messages in that range that do not belong to this
     * sequence.
     */
    private long exactUpTo;

    /** When the first paged-out message expires. */
    private long pagedOutExpiresAtMillis = UNKNOWN;

    private @Nullable Load load;
    private int lastLoadBytes = Pager.MAX_LOAD_BYTES;

    /**
     * Messages up to this position may have been delivered before, so they are marked as redelivered when they are
     * loaded.
     */
    long seen = -1;

    /**
     * @param ticket the id of this sequence in load requests
     * @param priorities the priorities of the messages that it loads from the log
     */
    public PagedSequence(int ticket, Priorities priorities, QueueStorage storage, Sum total) {
        this.ticket = ticket;
        this.priorities = priorities;
        this.storage = storage;
        this.total = total;
        this.pager = new Pager(ticket, storage, total);
        this.exactUpTo = ticket == DEAD ? Long.MAX_VALUE : -1;
    }

    public boolean isEmpty() {
        return heldCount == 0 && pager.count() == 0;
    }

    public int pagedOutCount() {
        return pager.count();
    }

    // Adding and removing messages.

    /** Adds a message that was published after all others. */
    void append(QueueEntry entry) {
        total.add(1, entry.bodyBytes());
        published.append(entry);
        countHeld(1, entry);
    }

    /**
     * Adds a message, such as a requeued one, that precedes all newly published messages in the sequence. If its body
     * is not in memory, it is paged out.
     */
    public void insert(QueueEntry entry) {
        total.add(1, entry.bodyBytes());
        if (entry.hasBody()) {
            hold(entry);
        } else {
            pageOut(entry);
        }
    }

    /**
     * As {@link #insert}, for a message that is already paged out, and was counted by another {@link Pager} of this
     * backlog.
     */
    void insertPagedOut(long position, Pager from, int bodyBytes, boolean isPersistent) {
        if (position < firstPagedOut()) {
            pagedOutExpiresAtMillis = UNKNOWN;
        }
        positions.addExactly(position);
        pager.takeOver(from, bodyBytes, isPersistent);
    }

    /** The same for messages from {@link #takeAside}, which are all that the other pager counts. */
    void insertPagedOut(PositionList setAside, Pager from) {
        if (setAside.first() < firstPagedOut()) {
            pagedOutExpiresAtMillis = UNKNOWN;
        }
        Objects.requireNonNull(overtaken).merge(setAside);
        pager.takeOver(from);
    }

    /** No paged-out message has a lower position. */
    private long firstPagedOut() {
        return overtaken == null
                ? positions.first()
                : Math.min(positions.first(), overtaken.positions().first());
    }

    private void hold(QueueEntry entry) {
        inserted.add(entry);
        insertedBytes += entry.footprint();
        countHeld(1, entry);
    }

    private void countHeld(int sign, QueueEntry entry) {
        heldCount += sign;
        heldBytes += (long) sign * entry.footprint();
    }

    /** The first message; null if there is none, or it is paged out. */
    public @Nullable QueueEntry head() {
        if (heldCount == 0) {
            return null;
        }
        QueueEntry head = inserted.isEmpty() ? published.head() : inserted.element();
        return head.position() < firstPagedOut() ? head : null;
    }

    /** Removes the head, which must be in memory. */
    public QueueEntry take() {
        QueueEntry entry = takeHeld();
        total.add(-1, -entry.bodyBytes());
        passed(entry);
        return entry;
    }

    /** As {@link #take}, for a message that will return without having been delivered. */
    QueueEntry takeAside() {
        QueueEntry entry = take();
        overtaken = overtaken == null ? new OvertakenPositions() : overtaken;
        overtaken.noteSetAside(entry);
        return entry;
    }

    /** Removes a message from any place. Returns null if this sequence has no such message. */
    @Nullable QueueEntry remove(LogListener.Stored stored) {
        boolean isPagedOut = positions.remove(stored.position())
                || (overtaken != null && overtaken.positions().remove(stored.position()));
        QueueEntry entry = isPagedOut ? removePagedOut(stored) : removeHeld(stored.position());
        if (entry != null) {
            total.add(-1, -entry.bodyBytes());
            passed(entry);
        }
        return entry;
    }

    private QueueEntry pageIn(LogListener.Stored stored, boolean mayHaveBeenDelivered) {
        QueueEntry entry = pager.pageIn(stored, priorities.lowest());
        if (mayHaveBeenDelivered) {
            entry.markPossiblyAcquired();
        }
        return entry;
    }

    private QueueEntry removePagedOut(LogListener.Stored stored) {
        QueueEntry entry = pageIn(stored, stored.position() <= seen);
        pagedOutExpiresAtMillis = UNKNOWN;
        if (pager.count() == 0) {
            positions.clear();
        }
        return entry;
    }

    /**
     * Removes a message that is in memory. Newly published messages in front of it move to {@link #inserted}, as if
     * they had been requeued.
     */
    private @Nullable QueueEntry removeHeld(long position) {
        while (!published.isEmpty() && published.head().position() <= position) {
            QueueEntry entry = takePublished();
            passed(entry);
            positions.closeTail();
            if (entry.position() == position) {
                return entry;
            }
            hold(entry);
        }
        return removeInserted(position);
    }

    private @Nullable QueueEntry removeInserted(long position) {
        for (Iterator<QueueEntry> entries = inserted.iterator(); entries.hasNext(); ) {
            QueueEntry entry = entries.next();
            if (entry.position() == position) {
                entries.remove();
                insertedBytes -= entry.footprint();
                countHeld(-1, entry);
                return entry;
            }
        }
        return null;
    }

    /** Removes the {@link #inserted} messages that have one of these positions. */
    List<QueueEntry> removeInserted(Set<Long> wanted) {
        Predicate<QueueEntry> isWanted = entry -> wanted.contains(entry.position());
        List<QueueEntry> removed = inserted.stream().filter(isWanted).toList();
        if (!removed.isEmpty()) {
            inserted.removeIf(isWanted);
        }
        for (QueueEntry entry : removed) {
            insertedBytes -= entry.footprint();
            countHeld(-1, entry);
            total.add(-1, -entry.bodyBytes());
            passed(entry);
        }
        return removed;
    }

    /** Records that a message has left the sequence, so that it is recognized as requeued if it returns. */
    void passed(QueueEntry entry) {
        taken = Math.max(taken, entry.position());
    }

    private QueueEntry takeHeld() {
        QueueEntry entry = inserted.poll();
        if (entry == null) {
            entry = published.take();
        } else {
            insertedBytes -= entry.footprint();
        }
        countHeld(-1, entry);
        return entry;
    }

    /**
     * Removes all messages; {@code held} receives those that were in memory. The caller deletes the others from the
     * log.
     */
    public void clear(Consumer<QueueEntry> held) {
        while (heldCount > 0) {
            held.accept(take());
        }
        dropPagedOut();
    }

    /** See {@link Backlog#abandonLoads}. */
    void abandonLoad() {
        pager.endLoad();
    }

    /** The head's position, or a lower bound of it while it is paged out. */
    long headPosition() {
        QueueEntry head = head();
        return head == null ? firstPagedOut() : head.position();
    }

    /** Whether the head is a requeued message. */
    boolean hasReturns() {
        return headPosition() <= taken;
    }

    /**
     * When the head expires. Returns a past time if the head must be loaded to find out, and {@link QueueEntry#NEVER}
     * while no load can start.
     */
    public long headExpiresAtMillis() {
        QueueEntry head = head();
        if (head != null) {
            return head.expiresAtMillis();
        }
        return pager.count() == 0 || !pager.isIdle() || pager.isStopped() ? QueueEntry.NEVER : pagedOutExpiresAtMillis;
    }

    public void forEachHeld(Consumer<QueueEntry> visitor) {
        inserted.forEach(visitor);
        published.forEach(visitor);
    }

    /** Some of the messages in memory: the first, and mostly those that follow it. */
    List<QueueEntry> firstHeld(int limit) {
        List<QueueEntry> first = new ArrayList<>(inserted.stream().limit(limit).toList());
        published.forFirst(limit - first.size(), first::add);
        return first;
    }

    /** The lowest position at which a paged-out message may never have been delivered. */
    long firstUnseenPagedOut() {
        return Math.max(positions.tailFirst(), seen + 1);
    }

    // Paging out.

    /** If more than {@code keepBytes} are in memory, pages out the messages that will leave last. */
    public void pageOut(long keepBytes) {
        if (heldBytes > keepBytes && pager.count() > 0) {
            pageOutPublished();
        }
        if (heldBytes > keepBytes) {
            List<QueueEntry> kept = new ArrayList<>();
            for (long bytes = 0; heldCount > 0; ) {
                QueueEntry entry = takeHeld();
                bytes += entry.footprint();
                if (bytes <= keepBytes / 2) {
                    kept.add(entry);
                } else {
                    pageOut(entry);
                }
            }
            kept.forEach(this::hold);
        }
    }

    /**
     * Pages out newly published messages at once if the paged-out messages ahead of them already exceed the queue's
     * memory allowance. The new messages would be paged out before their delivery anyway, and meanwhile the garbage
     * collector would copy them to the old generation.
     */
    void pageOutDistant() {
        if (pager.count() > 0 && pager.count() * pager.messageBytes() > storage.keepBytes()) {
            pageOutPublished();
        }
    }

    /**
     * Pages out the newly published messages after the first {@code headBytes}. Loaded and requeued messages stay in
     * memory.
     */
    void pageOutTail(long headBytes) {
        if (heldBytes > headBytes) {
            while (pager.count() == 0 && insertedBytes <= headBytes && !published.isEmpty()) {
                hold(takePublished());
            }
            pageOutPublished();
        }
    }

    private QueueEntry takePublished() {
        QueueEntry entry = published.take();
        countHeld(-1, entry);
        return entry;
    }

    private void pageOutPublished() {
        while (!published.isEmpty()) {
            pageOut(takePublished());
        }
    }

    private void pageOut(QueueEntry entry) {
        if (entry.position() < firstPagedOut()) {
            pagedOutExpiresAtMillis = entry.expiresAtMillis();
        }
        if (overtaken != null && overtaken.accepts(entry)) {
            overtaken.positions().add(entry.position());
        } else if (entry.position() <= Math.max(taken, exactUpTo)) {
            positions.addExactly(entry.position());
        } else {
            positions.addToTail(entry.position());
        }
        pager.pageOut(entry);
    }

    /** Restores the messages between two positions that were in the log when the queue started. */
    public void recover(long first, long last, LogListener.Group group) {
        if (ticket == DEAD) {
            positions.addExactly(first);
        } else {
            positions.addToTail(first);
            positions.addToTail(last);
        }
        pager.recover(group);
    }

    // Loading.

    /** Whether deliveries from this sequence have stopped, because the next message cannot be read. */
    public boolean isStopped() {
        return pager.isStopped();
    }

    /** Whether the head is paged out and a load is in flight. */
    public boolean isHeadComing() {
        return load != null && head() == null && !isEmpty();
    }

    /** Whether messages are paged out, and few are left in memory in front of them. */
    public boolean isRunningLow() {
        return pager.count() > 0 && load == null && (head() == null || insertedBytes < lastLoadBytes / 2);
    }

    /** The expected footprint of the next paged-out message. */
    public long nextBytes() {
        return pager.messageBytes();
    }

    /**
     * Loads the next messages, unless a load is in flight or no memory can be reserved.
     *
     * @param keepBytes how much this sequence may keep in memory
     * @param outstandingBytes the memory that the queue cannot page out; see {@link QueueOutput#reserve}
     */
    public void load(int maxMessages, long keepBytes, long outstandingBytes) {
        if (load != null || pager.isStopped() || pager.count() == 0) {
            return;
        }
        long first = positions.first();
        long last = positions.endOfFirst();
        boolean isRange = first == firstPagedOut();
        long available = isRange && positions.isFirstRun() ? last - first + 1 : pager.count();
        int count = (int) Math.min(Math.min(maxMessages, available), pager.messagesIn(keepBytes / 2));
        pager.resume();
        if (pager.reserve(count, outstandingBytes)) {
            load = isRange ? new Load(first, last) : Load.OF_OVERTAKEN;
            lastLoadBytes = (int) Math.max(1, Math.min(Pager.MAX_LOAD_BYTES, keepBytes / 2));
            if (isRange) {
                pager.load(first, priorities, count, lastLoadBytes);
            } else {
                pager.load(Objects.requireNonNull(overtaken).first(count));
            }
        }
    }

    /**
     * Allows another attempt to load paged-out messages. The last attempt could not reserve memory, and some has been
     * released since.
     */
    void resume() {
        pager.resume();
    }

    /**
     * Receives loaded messages from the log. They are discarded if, during the load, the sequence was purged or
     * messages that precede them were paged out.
     */
    public void loaded(LogListener.Loaded loaded) {
        Load asked = Objects.requireNonNull(load, "no load is in flight");
        load = null;
        if (asked.equals(Load.OF_OVERTAKEN)) {
            pager.pages(loaded).forEach(page -> loaded(page, Objects.requireNonNull(overtaken)));
            return;
        }
        pager.endLoad();
        if (asked.first != positions.first()) {
            return;
        }
        long last = Math.min(asked.last, positions.endOfFirst()); // remove() may have split the range.
        long reached = -1;
        for (LogListener.Stored stored : loaded.messages()) {
            reached = Math.max(reached, stored.position());
            if (belongs(last, stored.position(), stored.death() != null)) {
                hold(pageIn(stored, stored.position() <= seen));
            }
        }
        for (LogListener.Unreadable unreadable : loaded.unreadable()) {
            boolean belongs = belongs(last, unreadable.position(), unreadable.died());
            if (belongs && loaded.stops()) {
                pager.stop();
                reached = Math.max(reached, unreadable.position() - 1);
                break;
            }
            reached = Math.max(reached, unreadable.position());
            exactUpTo = Math.max(exactUpTo, Math.min(unreadable.position(), last));
            if (belongs) {
                pager.skip(unreadable.bodyBytes());
            }
        }
        positions.removeUpTo(reached < 0 && !pager.isStopped() ? last : Math.min(reached, last));
        pagedOutExpiresAtMillis = UNKNOWN;
        if (pager.count() == 0 || firstPagedOut() == PagedPositions.NONE) {
            dropPagedOut();
        }
    }

    private void loaded(Pager.Page page, OvertakenPositions from) {
        pagedOutExpiresAtMillis = UNKNOWN;
        if (page.stops()) {
            if (page.position() == firstPagedOut()) {
                pager.stop();
            }
        } else if (from.positions().remove(page.position())) {
            if (page.stored() == null) {
                pager.skip(page.bodyBytes());
            } else {
                hold(pageIn(page.stored(), from.mayHaveBeenDelivered(page.position())));
            }
        }
    }

    private boolean belongs(long last, long position, boolean isDead) {
        return position <= last && (ticket == DEAD || !isDead);
    }

    private void dropPagedOut() {
        pager.clear();
        positions.clear();
        if (overtaken != null) {
            overtaken.positions().clear();
        }
    }
}
