package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.broker.queue.stored.Stamp;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A queue's ready messages, in one {@link PagedSequence} for each priority, and the choice of the next one.
 *
 * <p>A classic queue delivers the highest priority first. A quorum queue has two priorities, normal and high (called
 * <i>urgent</i> here), and the rules of RabbitMQ 4.2:
 *
 * <ol>
 * <li>Requeued messages go first, the oldest first.
 * <li>Two of every three deliveries are urgent messages.
 * <li>The third is the oldest message of either priority. So normal messages are never starved, and never overtake an
 *     urgent one.
 * </ol>
 */
public final class PriorityBacklog implements Backlog {
    private static final int TURNS = 3;

    private final QueueStorage storage;
    private final boolean isQuorum;
    private final Sum total = new Sum();

    /** The sequences by ascending priority. Each is created with its first message. */
    private final @Nullable PagedSequence[] byLevel;

    /** The sequences that exist, in no order. */
    private final List<PagedSequence> sequences = new ArrayList<>(1);

    private final PagedSequence lowest;

    /** The messages that wait for a retry; null until there has been one. */
    private @Nullable ParkedMessages parked;

    /** The messages that wait for their key's old queue; null until there has been one. */
    private @Nullable WaitingMessages waiting;

    /** The index in {@link #byLevel} above which no sequence has messages. */
    private int top;

    private int turn;
    private long gate = NO_GATE;

    /**
     * The highest position of an urgent message that was requeued without a rise of its delivery count, so that the log
     * does not show that it was delivered.
     */
    private long uncountedReturn = -1;

    public PriorityBacklog(QueueSettings settings, QueueStorage storage) {
        this.storage = storage;
        this.isQuorum = settings.quorum();
        this.byLevel = new PagedSequence[isQuorum ? 2 : settings.maxPriority() + 1];
        this.lowest = sequenceOf(0);
    }

    private int levelOf(int priority) {
        return Math.min(isQuorum ? priority / Priorities.QUORUM_HIGH : priority, byLevel.length - 1);
    }

    private PagedSequence sequenceOf(int priority) {
        int level = levelOf(priority);
        top = Math.max(top, level);
        PagedSequence sequence = byLevel[level];
        if (sequence == null) {
            int width = isQuorum ? Priorities.QUORUM_HIGH : 1;
            int highest = level == byLevel.length - 1 ? Priorities.ALL.highest() : (level + 1) * width - 1;
            sequence = new PagedSequence(level, new Priorities(level * width, highest), storage, total);
            byLevel[level] = sequence;
            sequences.add(sequence);
        }
        return sequence;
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
    public boolean isStopped() {
        for (PagedSequence sequence : byLevel) {
            if (sequence != null && sequence.isStopped()) {
                return true;
            }
        }
        return false;
    }

    @Override
    public long lagBytes() {
        return total.footprint()
                - (parked == null ? 0 : parked.sum.footprint())
                - (waiting == null ? 0 : waiting.sum.footprint());
    }

    @Override
    public long firstPosition() {
        long first = Math.min(firstUnparkedPosition(), parked == null ? PagedPositions.NONE : parked.firstPosition());
        return waiting == null ? first : Math.min(first, waiting.firstPosition());
    }

    /** As {@link #firstPosition}, without the messages that are parked or set aside. */
    public long firstUnparkedPosition() {
        return oldest().headPosition();
    }

    /** Whether the oldest message that is not parked, which must exist, is paged out. */
    public boolean isOldestPagedOut() {
        return oldest().head() == null;
    }

    /** Some of the oldest messages in memory that have the priority of that message. */
    public List<QueueEntry> oldestInMemory(int limit) {
        return oldest().firstHeld(limit);
    }

    @Override
    public void setGate(long position) {
        gate = position;
    }

    /** Sets the head of one of its sequences aside until a wait ends. The head must be in memory. */
    public void setAside(PagedSequence sequence, KeyWait wait) {
        waiting = waiting == null ? new WaitingMessages(storage, total) : waiting;
        waiting.add(sequence, wait);
    }

    @Override
    public void release(KeyWait wait, long nowMillis) {
        if (waiting != null) {
            release(waiting, wait::equals);
        }
    }

    private void release(WaitingMessages from, Predicate<KeyWait> hasEnded) {
        from.release(hasEnded);
        top = byLevel.length - 1;
    }

    /** Whether the gate holds the message at this position, whatever its key. */
    public boolean isGated(long position) {
        return position >= gate;
    }

    /** Whether there may be a message that the gate does not hold. */
    public boolean hasDeliverable() {
        return total.count() > 0 && !isGated(next().headPosition());
    }

    // Adding and removing messages.

    @Override
    public QueueEntry newEntry(
            Message message, long position, long expiresAtMillis, @Nullable Stamp stamp, long nowMillis) {
        return QueueEntry.of(
                message, position, expiresAtMillis, message.header().priority(), stamp);
    }

    @Override
    public void append(QueueEntry entry) {
        PagedSequence sequence = sequenceOf(entry.priority());
        sequence.append(entry);
        sequence.pageOutDistant();
    }

    @Override
    public void restore(QueueEntry entry) {
        markSeen(entry);
        sequenceOf(entry.priority()).insert(entry);
    }

    @Override
    public void restoreParked(QueueEntry entry) {
        markSeen(entry);
        if (parked == null) {
            parked = new ParkedMessages(storage, total, this::sequenceOf);
        }
        parked.add(entry);
    }

    /** Parks the head. A message that is not in the backlog is parked by {@link #restoreParked}. */
    @Override
    public void park(long position, boolean isByOperator) {
        QueueEntry head = head();
        if (head != null && head.position() == position) {
            restoreParked(take());
        }
    }

    @Override
    public void unpark(long position) {
        if (parked != null) {
            parked.release(position);
        }
    }

    /**
     * Ends the retry delay of the oldest parked message, if it would be the head without that delay. The caller can
     * then drop it from the head.
     */
    public void unparkHead() {
        if (parked != null && parked.sum.count() > 0) {
            PagedSequence next = next();
            if (next.isEmpty() || (next == parked.firstSequence() && parked.firstPosition() < next.headPosition())) {
                parked.release(parked.firstPosition());
            }
        }
    }

    @Override
    public int parkedCount() {
        return delayedCount() + (waiting == null ? 0 : waiting.sum.count());
    }

    /** The number of messages that wait for a retry. */
    public int delayedCount() {
        return parked == null ? 0 : parked.sum.count();
    }

    /** Whether a message before a position waits for a retry, and may pass a test. */
    public boolean hasDelayedBefore(long position, Predicate<Message> test) {
        return parked != null && parked.hasBefore(position, test);
    }

    @Override
    public boolean hasOtherReadyKeys(QueueEntry entry) {
        return count() - parkedCount() > 1;
    }

    @Override
    public Parked parked() {
        return new Parked(delayedCount(), delayedCount(), 0);
    }

    /** Notes that a message has passed straight through to a consumer. */
    public void passed(QueueEntry entry) {
        sequenceOf(entry.priority()).passed(entry);
    }

    @Override
    public @Nullable QueueEntry head() {
        return total.count() == 0 ? null : next().head();
    }

    /** Removes the head, which must be in memory. */
    public QueueEntry take() {
        PagedSequence sequence = next();
        assert !isGated(sequence.headPosition()) : "a message leaves from behind the gate at " + gate;
        if (isQuorum && !sequence.hasReturns()) {
            turn = (turn + 1) % TURNS;
        }
        return sequence.take();
    }

    @Override
    public @Nullable QueueEntry remove(LogListener.Stored stored) {
        unpark(stored.position());
        if (waiting != null) {
            waiting.release(stored);
        }
        PagedSequence sequence = byLevel[levelOf(stored.message().header().priority())];
        return sequence == null || stored.death() != null ? null : sequence.remove(stored);
    }

    /** Searches the sequences' requeued messages once for all, because a search for each would take quadratic time. */
    @Override
    public List<QueueEntry> removeAll(List<LogListener.Stored> messages) {
        Set<Long> positions = new HashSet<>();
        messages.forEach(stored -> positions.add(stored.position()));
        List<QueueEntry> removed = new ArrayList<>();
        sequences.forEach(sequence -> removed.addAll(sequence.removeInserted(positions)));
        removed.forEach(entry -> positions.remove(entry.position()));
        removed.addAll(Backlog.super.removeAll(messages.stream()
                .filter(stored -> positions.contains(stored.position()))
                .toList()));
        return removed;
    }

    @Override
    public void forEachHeld(Consumer<QueueEntry> visitor) {
        sequences.forEach(sequence -> sequence.forEachHeld(visitor));
        if (parked != null) {
            parked.forEachHeld(visitor);
        }
        if (waiting != null) {
            waiting.forEachHeld(visitor);
        }
    }

    @Override
    public void clear(Consumer<QueueEntry> held) {
        if (waiting != null) {
            release(waiting, wait -> true);
        }
        while (total.count() > 0) {
            unparkHead();
            next().clear(held);
        }
    }

    /**
     * The sequence that delivers next. Only this one loads messages in advance, because two sequences would push each
     * other's messages out of memory.
     */
    public PagedSequence next() {
        PagedSequence next = nextByPriority();
        for (int level = top; gate != NO_GATE && level >= 0 && isGated(next.headPosition()); level--) {
            PagedSequence other = byLevel[level];
            next = other == null || isGated(other.headPosition()) ? next : other;
        }
        return next;
    }

    private PagedSequence nextByPriority() {
        for (; top > 0; top--) {
            PagedSequence highest = byLevel[top];
            if (highest != null && !highest.isEmpty()) {
                return isQuorum ? ofQuorum(highest) : highest;
            }
        }
        return lowest;
    }

    private PagedSequence ofQuorum(PagedSequence urgent) {
        boolean hasReturns = lowest.hasReturns();
        if (hasReturns != urgent.hasReturns()) {
            return hasReturns ? lowest : urgent;
        }
        return hasReturns || turn == TURNS - 1 ? oldest() : urgent;
    }

    /**
     * The sequence with the oldest head. For a paged-out head only a lower bound is known; if that is the lowest, the
     * head is loaded and compared again.
     */
    private PagedSequence oldest() {
        PagedSequence oldest = lowest;
        for (PagedSequence sequence : sequences) {
            oldest = sequence.headPosition() < oldest.headPosition() ? sequence : oldest;
        }
        return oldest;
    }

    // Expiry: at the head of a classic queue, and at both heads of a quorum queue.

    /**
     * The sequence whose head is the next to expire; null if none can.
     *
     * @param mayLoad whether a paged-out head counts
     */
    public @Nullable PagedSequence nextToExpire(long nowMillis, boolean mayLoad) {
        PagedSequence urgent = isQuorum ? expirable(byLevel[1], mayLoad) : null;
        PagedSequence other = expirable(isQuorum ? lowest : next(), mayLoad);
        if (urgent == null || other == null) {
            return urgent == null ? other : urgent;
        }
        return other.headExpiresAtMillis() <= Math.max(nowMillis, urgent.headExpiresAtMillis()) ? other : urgent;
    }

    private @Nullable PagedSequence expirable(@Nullable PagedSequence sequence, boolean mayLoad) {
        return sequence != null && !isGated(sequence.headPosition()) && (mayLoad || sequence.head() != null)
                ? sequence
                : null;
    }

    // Paging.

    /** Each sequence with messages gets an equal share of what the queue may keep in memory. */
    public long share(long keepBytes) {
        int inUse = Integer.signum(delayedCount()) + Integer.signum(parkedCount() - delayedCount());
        for (PagedSequence sequence : sequences) {
            inUse += sequence.isEmpty() ? 0 : 1;
        }
        return keepBytes / Math.max(1, inUse);
    }

    @Override
    public void pageOut(long keepBytes) {
        long share = share(keepBytes);
        for (PagedSequence sequence : sequences) {
            sequence.pageOut(share);
        }
        if (parked != null) {
            parked.pageOut(share);
        }
        if (waiting != null) {
            waiting.pageOut(share);
        }
    }

    /** See {@link PagedSequence#pageOutTail}. */
    public void pageOutTail(long headBytes) {
        long share = share(headBytes);
        for (PagedSequence sequence : sequences) {
            sequence.pageOutTail(share);
        }
    }

    @Override
    public void abandonLoads() {
        sequences.forEach(PagedSequence::abandonLoad);
    }

    @Override
    public void resume() {
        sequences.forEach(PagedSequence::resume);
    }

    @Override
    public void recover(LogListener.Recovered found) {
        lowest.seen = Math.min(found.seen(), found.last());
        for (LogListener.Group group : found.ready()) {
            if (group.count() > 0) {
                PagedSequence sequence = sequenceOf(group.priority());
                sequence.recover(found.first(), found.last(), group);
                sequence.seen = lowest.seen;
            }
        }
        // Load the head to learn its expiry. Load only one message, because there may be thousands of queues.
        (isQuorum ? sequences : List.of(next())).forEach(sequence -> sequence.load(1, Long.MAX_VALUE, 0));
    }

    @Override
    public void loaded(LogListener.Loaded loaded) {
        Objects.requireNonNull(byLevel[loaded.ticket()]).loaded(loaded);
    }

    // Tracking which messages must be marked as redelivered when they are loaded from the log.

    @Override
    public void markSeen(QueueEntry entry) {
        PagedSequence sequence = sequenceOf(entry.priority());
        sequence.seen = Math.max(sequence.seen, entry.position());
        if (sequence != lowest && entry.redelivered() && entry.deliveryCount() == 0) {
            uncountedReturn = Math.max(uncountedReturn, entry.position());
        }
    }

    /**
     * Returns the position up to which the next leader must mark messages as redelivered; see {@code
     * MessageQueue.noteSeen}. An urgent message may have overtaken a long backlog, which should not all be marked. So
     * the position of a requeued urgent message is used only if the log has no delivery count for it, from which the
     * next leader could tell that it was delivered.
     */
    @Override
    public long noteSeen(boolean hasUnacknowledged, long nextPosition) {
        boolean hasOutside = hasUnacknowledged || delayedCount() > 0;
        if (!isQuorum && byLevel.length > 1) {
            return hasOutside ? Long.MAX_VALUE : noteSeenByPriority(nextPosition);
        }
        PagedSequence urgent = byLevel[byLevel.length - 1];
        if (urgent == null) {
            return lowest.seen;
        } else if (hasOutside) {
            return Math.max(lowest.seen, urgent.seen);
        }
        return Math.max(lowest.seen, urgent.headPosition() <= uncountedReturn ? uncountedReturn : -1);
    }

    private long noteSeenByPriority(long nextPosition) {
        List<QueueEntry> held = new ArrayList<>();
        long firstUnseen = nextPosition;
        for (PagedSequence sequence : sequences) {
            sequence.forEachHeld(held::add);
            firstUnseen = Math.min(firstUnseen, sequence.firstUnseenPagedOut());
        }
        for (QueueEntry entry : held) {
            firstUnseen = entry.redelivered() ? firstUnseen : Math.min(firstUnseen, entry.position());
        }
        for (QueueEntry entry : held) {
            if (entry.position() >= firstUnseen) {
                storage.recordReturn(entry);
            }
        }
        return firstUnseen - 1;
    }
}
