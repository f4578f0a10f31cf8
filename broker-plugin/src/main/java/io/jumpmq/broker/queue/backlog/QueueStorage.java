package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.message.SharedBody;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.PendingConfirm;
import io.jumpmq.broker.queue.log.PublishTicket;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.ArrayDeque;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Appends a queue's messages to its log and deletes them, and counts those in memory and those that are paged out. */
public final class QueueStorage {
    private final MessageLog log;
    private final QueueOutput output;
    private final StateRecords states;
    private final PendingAnnotations annotations;
    private final SharedBodies sharedBodies;
    private final boolean isDurable;
    private final boolean isQuorum;
    private final boolean hasPriorities;

    /** The confirms that wait for the log, in the order of their positions. */
    private final ArrayDeque<PendingConfirm> becomingDurable = new ArrayDeque<>(0);

    /** The number and size of all the queue's paged-out messages. */
    public final Sum pagedOut = new Sum();

    /** The persistent messages, paged-out ones included. */
    public final Sum persistent = new Sum();

    private LongConsumer beforeRemoval = position -> {};
    private Consumer<QueueEntry> afterLoad = entry -> {};
    private long nextPosition;
    private long oldestRemoved = Long.MAX_VALUE;
    private long newestRemoved = -1;
    private long revision;
    private long headerBytes;
    private long reservedBytes;
    private boolean hasUnreadable;
    private boolean logsEverything;
    private boolean mayPageOut;

    public QueueStorage(QueueSettings settings, MessageLog log, QueueOutput output) {
        this.log = log;
        this.output = output;
        this.annotations = new PendingAnnotations(log);
        this.sharedBodies = new SharedBodies(SharedBody.Use.RESIDENT, output::addShared);
        this.isDurable = settings.durable();
        this.isQuorum = settings.quorum();
        this.hasPriorities = settings.maxPriority() > 0;
        this.states = new StateRecords(log, isDurable, this::newPosition, output.storedTimes());
    }

    public MessageLog log() {
        return log;
    }

    public StateRecords states() {
        return states;
    }

    public StoredTimes times() {
        return states.times();
    }

    public PendingAnnotations annotations() {
        return annotations;
    }

    /** The position that the next message or state record gets. */
    public long nextPosition() {
        return nextPosition;
    }

    public long newPosition() {
        return nextPosition++;
    }

    /** From now on, assigns no lower position than this. */
    public void continueFrom(long position) {
        nextPosition = Math.max(nextPosition, position);
    }

    /** The size of the messages in memory, without their bodies. A shared header counts for each message. */
    public long headerBytes() {
        return headerBytes;
    }

    /** The size of the bodies in memory that other queues may hold too. */
    public long sharedBytes() {
        return sharedBodies.bytes();
    }

    /** A number that changes whenever the log gains or loses a live message, apart from publishes. */
    public long revision() {
        return revision;
    }

    /** Memory reserved for loads in flight. */
    public long reservedBytes() {
        return reservedBytes;
    }

    // Writing.

    /**
     * Appends a new persistent message to the log, and confirms it once it is safe or has been consumed. A transient
     * message is confirmed at once.
     */
    public void store(QueueEntry entry, @Nullable PublishTicket ticket) {
        store(entry, ticket, true);
    }

    /**
     * As {@link #store}, but a persistent message is confirmed only once the log has made it durable, even if it is
     * consumed before that.
     */
    public void storeUntilSafe(QueueEntry entry, @Nullable PublishTicket ticket) {
        store(entry, ticket, false);
    }

    private void store(QueueEntry entry, @Nullable PublishTicket ticket, boolean mayConfirmEarly) {
        if (!isPersistent(entry.message())) {
            if (logsEverything) {
                log(entry);
            }
            PublishTicket.accept(ticket);
            return;
        }
        entry.markLogged();
        countPersistent(entry);
        PendingConfirm confirm = ticket == null ? null : new PendingConfirm(entry.position(), ticket);
        if (confirm != null) {
            if (mayConfirmEarly) {
                entry.confirmWhenConsumed(confirm);
            }
            becomingDurable.add(confirm);
        }
        if (log.append(entry, true)) {
            confirm(confirm);
        }
    }

    /**
     * Sets a listener that is called before the log deletes messages or marks one as dead. It receives the highest
     * affected position.
     */
    public void beforeRemoval(LongConsumer listener) {
        beforeRemoval = listener;
    }

    /** Sets a listener that receives each message that is loaded from the log. */
    void afterLoad(Consumer<QueueEntry> listener) {
        afterLoad = listener;
    }

    /**
     * Sets whether transient messages are also appended to the log when they are published, or when they wait as dead
     * letters.
     */
    public void setLogsEverything(boolean on) {
        logsEverything = on;
    }

    public boolean logsEverything() {
        return logsEverything;
    }

    /** Appends a message to the log as transient, unless it is already there or belongs to another queue. */
    public void log(QueueEntry entry) {
        if (!entry.logged() && !entry.relayed()) {
            revision++;
            entry.markLogged();
            log.append(entry, false);
            recordDeath(entry);
        }
    }

    public boolean isPersistent(Message message) {
        return isDurable && (isQuorum || message.header().persistent());
    }

    /** Confirms the publishes up to and including this position, which the log has made durable. */
    public void durable(long position) {
        states.durable(position);
        while (!becomingDurable.isEmpty() && becomingDurable.element().position() <= position) {
            becomingDurable.remove().accept();
        }
    }

    private void confirm(@Nullable PendingConfirm confirm) {
        if (confirm != null) {
            confirm.accept();
            durable(PendingConfirm.NOTHING);
        }
    }

    /** Gives a message in memory a new header, in the log too. */
    public void annotate(QueueEntry entry, MessageHeader header) {
        uncountHeaders(entry);
        entry.annotate(header);
        countHeaders(entry);
        if (!entry.hasBody()) {
            annotations.add(entry);
        } else if (entry.logged()) {
            log.annotated(entry, entry.persistent());
        }
    }

    /**
     * Releases a delivered message's body from memory, after appending the message to the log if it is not there yet.
     */
    public void releaseBody(QueueEntry entry) {
        log(entry);
        log.detachEntries();
        uncountHeaders(entry);
        entry.releaseBody();
        countHeaders(entry);
    }

    /** If a stored message has died, notes that in the log, so that it is not delivered after a restart. */
    public void recordDeath(QueueEntry entry) {
        DeathReason death = entry.death();
        if (entry.logged() && death != null) {
            revision++;
            beforeRemoval.accept(entry.position());
            log.died(entry, death);
        }
    }

    /**
     * Records in the log that a stored message was requeued, so that it is marked as redelivered after a restart. A
     * queue with priorities does not deliver in the order of positions, so it cannot infer that from the position.
     */
    void recordReturn(QueueEntry entry) {
        if (entry.logged() && entry.redelivered() && entry.death() == null) {
            entry.raiseCounts(entry.acquiredCount(), 1);
            log.returned(entry);
        }
    }

    /**
     * Handles a requeued message. Its delivery count is written to the log if {@code isCounted}, or if the message is
     * about to be paged out.
     */
    public void requeued(QueueEntry entry, boolean isCounted) {
        mayPageOut = true;
        if (entry.logged() && (isCounted || (!entry.hasBody() && entry.deliveryCount() > 0))) {
            log.returned(entry);
        }
    }

    // Messages in memory.

    /** Notes that a message has become eligible for paging out. */
    public void noteMayPageOut() {
        mayPageOut = true;
    }

    /** Whether {@link #noteMayPageOut} was called, or a message was requeued, since the last call. */
    public boolean takeMayPageOut() {
        boolean may = mayPageOut;
        mayPageOut = false;
        return may;
    }

    private void countPersistent(QueueEntry entry) {
        if (!entry.persistent() && isPersistent(entry.message())) {
            entry.markPersistentCounted(true);
            persistent.add(1, entry.bodyBytes());
        }
    }

    /**
     * Adds a message's header, and its body if that is shared, to the count of memory in use, unless they are already
     * counted. Call it for each message that stays in memory.
     */
    public void countHeaders(QueueEntry entry) {
        if (!entry.headersCounted()) {
            entry.markHeadersCounted(true);
            headerBytes += entry.headerBytes();
            sharedBodies.add(entry);
        }
    }

    private void uncountHeaders(QueueEntry entry) {
        if (entry.headersCounted()) {
            entry.markHeadersCounted(false);
            headerBytes -= entry.headerBytes();
            sharedBodies.remove(entry);
        }
    }

    /** Removes a message from the queue's counts, but not from the log. */
    public void release(QueueEntry entry) {
        if (entry.persistent()) {
            entry.markPersistentCounted(false);
            persistent.add(-1, -entry.bodyBytes());
        }
        uncountHeaders(entry);
    }

    /** Undoes {@link #release}. */
    public void retain(QueueEntry entry) {
        countPersistent(entry);
        countHeaders(entry);
        if (logsEverything) {
            log(entry);
        }
    }

    /** Deletes a consumed message, and confirms its publish without waiting for the log. */
    public void consumed(QueueEntry entry) {
        delete(entry);
        confirm(entry.confirm());
    }

    /**
     * Deletes a message that was purged, dropped or dead-lettered. In a replicated queue, its publisher confirm waits
     * until the deletion is safe. This leader may have been replaced without knowing it, and must not confirm a message
     * that the new leader lacks and would have kept.
     */
    public void discard(QueueEntry entry) {
        delete(entry);
        PendingConfirm confirm = entry.confirm();
        if (confirm != null && confirm.isWaiting() && output.isReplicated()) {
            log.whenSafe(() -> confirm(confirm));
        } else {
            confirm(confirm);
        }
    }

    /** An upper bound for the positions of the messages that were removed. */
    public long newestRemoved() {
        return newestRemoved;
    }

    /**
     * The lowest position among the messages that were removed since the last call; {@link Long#MAX_VALUE} if there
     * were none.
     */
    public long takeOldestRemoved() {
        long oldest = oldestRemoved;
        oldestRemoved = Long.MAX_VALUE;
        return oldest;
    }

    private void delete(QueueEntry entry) {
        oldestRemoved = Math.min(oldestRemoved, entry.position());
        newestRemoved = Math.max(newestRemoved, entry.position());
        release(entry);
        annotations.remove(entry.position());
        entry.setDeath(null);
        if (entry.logged()) {
            revision++;
            entry.markDeleted();
            beforeRemoval.accept(entry.position());
            log.delete(entry.position());
        }
    }

    // Paged-out messages. Each method updates both the queue's totals and "part", the counts of the calling Pager.

    /** Counts a message as paged out, and appends it to the log if it is not there yet. */
    void pageOut(QueueEntry entry, Sum.PagedOut part) {
        uncountHeaders(entry);
        countPersistent(entry);
        log(entry);
        if (hasPriorities) {
            recordReturn(entry);
        }
        countPagedOut(1, entry.bodyBytes(), entry.persistent(), part);
    }

    void countPagedOut(int count, long bytes, boolean arePersistent, Sum.PagedOut part) {
        pagedOut.add(count, bytes);
        part.add(count, bytes);
        if (arePersistent) {
            part.persistent.add(count, bytes);
        }
    }

    /** Counts messages that were in the log when the queue started as paged out. */
    void recovered(LogListener.Group group, Sum.PagedOut part) {
        countPagedOut(group.count(), group.bytes(), false, part);
        part.persistent.add(group.persistentCount(), group.persistentBytes());
        persistent.add(group.persistentCount(), group.persistentBytes());
    }

    /** See {@link QueueOutput#keepBytes}. */
    public long keepBytes() {
        return output.keepBytes();
    }

    /** See {@link QueueOutput#reserve}. */
    boolean reserve(long bytes, long outstandingBytes) {
        boolean isGranted = output.reserve(bytes, outstandingBytes);
        reservedBytes += isGranted ? bytes : 0;
        return isGranted;
    }

    void unreserve(long bytes) {
        reservedBytes -= bytes;
    }

    /** Counts a loaded message as in memory again. */
    void loaded(QueueEntry entry, LogListener.Stored stored, Sum.PagedOut part) {
        entry.markLoaded(stored, isPersistent(stored.message()));
        times().fromLog(entry);
        afterLoad.accept(entry);
        countHeaders(entry);
        countPagedOut(-1, -entry.bodyBytes(), entry.persistent(), part);
        MessageHeader header = annotations.remove(entry.position());
        if (header != null) {
            annotate(entry, header);
        }
    }

    /** Removes an unreadable message from the counts. Its damaged record stays in the log until the queue is purged. */
    void unreadable(int bodyBytes, Sum.PagedOut part) {
        hasUnreadable = true;
        boolean isPersistent = part.persistent.count() > 0;
        countPagedOut(-1, -bodyBytes, isPersistent, part);
        if (isPersistent) {
            persistent.add(-1, -bodyBytes);
        }
    }

    /** Removes all paged-out messages of one pager from the counts. */
    void dropped(Sum.PagedOut part) {
        persistent.add(-part.persistent.count(), -part.persistent.bytes());
        part.persistent.add(-part.persistent.count(), -part.persistent.bytes());
        countPagedOut(-part.count(), -part.bytes(), false, part);
    }

    /** Whether the log has messages that are not in memory: paged-out or unreadable ones. */
    public boolean hasMoreInLog() {
        return pagedOut.count() > 0 || hasUnreadable;
    }

    /** Deletes all messages below {@code end} from the log, except the spared ones. */
    public void deleteAll(long end, NavigableSet<Long> spared) {
        revision++;
        beforeRemoval.accept(end - 1);
        newestRemoved = Math.max(newestRemoved, end - 1);
        hasUnreadable = false;
        annotations.retainAll(spared);
        long from = 0;
        NavigableSet<Long> kept = new TreeSet<>(spared);
        kept.addAll(states.positions());
        for (long position : kept) {
            deleteRange(from, position - 1);
            from = position + 1;
        }
        deleteRange(from, end - 1);
    }

    private void deleteRange(long first, long last) {
        if (first <= last) {
            log.deleteAll(first, last);
        }
    }

    /**
     * Deletes the queue from the log, and confirms its pending publishes, since the deletion would have dropped them
     * anyway.
     */
    public void deleteQueue() {
        states.abandon();
        if (isDurable || log.loads()) {
            log.deleteQueue();
        }
        durable(Long.MAX_VALUE);
        abandon();
    }

    /** Resets the counts, and tells waiting publishers that the outcome of their publishes is unknown. */
    public void abandon() {
        states.abandon();
        annotations.retainAll(Set.of());
        persistent.add(-persistent.count(), -persistent.bytes());
        headerBytes = 0;
        sharedBodies.clear();
        reservedBytes = 0;
        becomingDurable.forEach(PendingConfirm::abandon);
        becomingDurable.clear();
    }
}
