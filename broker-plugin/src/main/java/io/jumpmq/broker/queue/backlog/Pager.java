package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Moves a set of messages out of memory and back. It counts them and their bytes, reserves memory for loading them, and
 * interprets the log's results. The backlog that owns this pager remembers the positions, and chooses which messages to
 * load. At most one load is in flight.
 */
public final class Pager {
    /** The most that one load reads for one consumer, unless a single message is larger. */
    public static final int MAX_LOAD_BYTES = 1 << 20;

    public static final int MAX_LOAD_MESSAGES = 4096;

    private static final long[] NO_POSITIONS = {};

    /**
     * The log's answer for one position.
     *
     * @param stored null if the log cannot supply the message
     * @param bodyBytes 0 if unknown
     * @param stops whether the message is unreadable, and must not be skipped
     */
    public record Page(long position, LogListener.@Nullable Stored stored, int bodyBytes, boolean stops) {}

    private final int ticket;
    private final QueueStorage storage;
    private final Sum total;
    private final Sum.PagedOut pagedOut = new Sum.PagedOut();

    /**
     * The moving average of the messages' header sizes. It is an estimate because the log's index has only the sizes of
     * bodies.
     */
    private int headerBytes;

    private long[] requested = NO_POSITIONS;
    private long reservedBytes;
    private boolean isLoading;
    private boolean awaitsMemory;
    private volatile boolean isStopped;

    /**
     * @param ticket the id of this pager in load requests
     * @param total the number and size of the backlog's messages, in memory or paged out
     */
    public Pager(int ticket, QueueStorage storage, Sum total) {
        this.ticket = ticket;
        this.storage = storage;
        this.total = total;
    }

    public int count() {
        return pagedOut.count();
    }

    /** The expected footprint of a message once it is loaded. */
    public long messageBytes() {
        return Message.OVERHEAD_BYTES + headerBytes + pagedOut.bytes() / Math.max(1, pagedOut.count());
    }

    /** How many messages one load should read to fill this much memory; at least one. */
    public int messagesIn(long bytes) {
        return (int) Math.max(1, Math.min(MAX_LOAD_MESSAGES, Math.min(MAX_LOAD_BYTES, bytes) / messageBytes()));
    }

    // Counting the paged-out messages.

    public void pageOut(QueueEntry entry) {
        measure(entry);
        storage.pageOut(entry, pagedOut);
    }

    /** Moves a paged-out message from the counts of another pager of the same backlog to this pager's. */
    void takeOver(Pager from, int bodyBytes, boolean isPersistent) {
        headerBytes = Math.max(headerBytes, from.headerBytes);
        storage.countPagedOut(-1, -bodyBytes, isPersistent, from.pagedOut);
        storage.countPagedOut(1, bodyBytes, isPersistent, pagedOut);
    }

    /** The same for all messages of another pager. */
    void takeOver(Pager from) {
        headerBytes = Math.max(headerBytes, from.headerBytes);
        Sum.PagedOut taken = from.pagedOut;
        pagedOut.add(taken.count(), taken.bytes());
        pagedOut.persistent.add(taken.persistent.count(), taken.persistent.bytes());
        taken.add(-taken.count(), -taken.bytes());
        taken.persistent.add(-taken.persistent.count(), -taken.persistent.bytes());
    }

    /** Counts messages that were in the log when the queue started as paged out. */
    public void recover(LogListener.Group group) {
        total.add(group.count(), group.bytes());
        storage.recovered(group, pagedOut);
    }

    public QueueEntry pageIn(LogListener.Stored stored, int priority) {
        QueueEntry entry =
                QueueEntry.of(stored.message(), stored.position(), stored.expiresAtMillis(), priority, stored.stamp());
        pageIn(stored, entry);
        return entry;
    }

    /** Counts a loaded message as in memory again, with an entry that the caller has created. */
    public void pageIn(LogListener.Stored stored, QueueEntry entry) {
        measure(entry);
        storage.loaded(entry, stored, pagedOut);
        clearIfEmpty();
    }

    private void measure(QueueEntry entry) {
        headerBytes += (entry.headerBytes() - headerBytes) / 8;
    }

    /** Removes a message from the counts, because the log cannot supply it. */
    public void skip(int bodyBytes) {
        total.add(-1, -bodyBytes);
        storage.unreadable(bodyBytes, pagedOut);
        clearIfEmpty();
    }

    /**
     * Resets the counts when no message is paged out. Bytes may be left over if the size of a skipped message was
     * unknown.
     */
    private void clearIfEmpty() {
        if (pagedOut.count() == 0) {
            clear();
        }
    }

    /** Forgets all messages. {@link #pages} will return nothing for a load that is in flight. */
    public void clear() {
        total.add(-pagedOut.count(), -pagedOut.bytes());
        storage.dropped(pagedOut);
        requested = NO_POSITIONS;
        isStopped = false;
    }

    /** Notes that deliveries have stopped at an unreadable message. */
    public void stop() {
        isStopped = true;
    }

    /** Any thread may call it. */
    public boolean isStopped() {
        return isStopped;
    }

    // Loads.

    /** Whether a load could start now. */
    public boolean isIdle() {
        return !isLoading && !awaitsMemory;
    }

    /** Memory has been released: a reservation that was refused may be tried again. */
    public void resume() {
        awaitsMemory = false;
    }

    /**
     * Reserves memory for this many messages of the next load, and returns whether it was granted.
     *
     * @param outstandingBytes see {@link QueueOutput#reserve}
     */
    public boolean reserve(long messages, long outstandingBytes) {
        long bytes = Math.min(messages, pagedOut.count()) * messageBytes();
        boolean isGranted = storage.reserve(bytes, outstandingBytes);
        reservedBytes += isGranted ? bytes : 0;
        awaitsMemory |= !isGranted;
        return isGranted;
    }

    /** Loads messages in the order of their positions. Call {@link #endLoad} when the answer arrives. */
    public void load(long from, Priorities priorities, int maxMessages, int maxBytes) {
        isLoading = true;
        storage.log().load(from, priorities, maxMessages, maxBytes, ticket);
    }

    /**
     * Loads as many of these positions as fit into the reserved memory, in order. Pass the answer to {@link #pages}.
     */
    public void load(long[] positions) {
        isLoading = true;
        requested = positions;
        storage.log().load(positions, (int) Math.min(Integer.MAX_VALUE, reservedBytes), ticket);
    }

    /**
     * Ends a {@link #load(long[])}, and returns one result for each requested position, in the order of the request. If
     * the log stopped at the load's size limit, the remaining positions get no result.
     */
    public List<Page> pages(LogListener.Loaded loaded) {
        Map<Long, Page> answers = new HashMap<>();
        for (LogListener.Stored one : loaded.messages()) {
            answers.put(
                    one.position(), new Page(one.position(), one, one.message().bodyBytes(), false));
        }
        for (LogListener.Unreadable one : loaded.unreadable()) {
            answers.put(one.position(), new Page(one.position(), null, one.bodyBytes(), loaded.stops()));
        }
        // The log reads the positions in order until it reaches the size limit. So if it returns a later position but
        // not an earlier one, it has no message at the earlier one.
        boolean foundNone = answers.isEmpty();
        List<Page> pages = new ArrayList<>();
        for (int i = 0; i < requested.length && (foundNone || !answers.isEmpty()); i++) {
            Page page = answers.remove(requested[i]);
            pages.add(page == null ? new Page(requested[i], null, 0, false) : page);
        }
        endLoad();
        return pages;
    }

    /** Ends a load, and releases the memory that was reserved for it. */
    public void endLoad() {
        isLoading = false;
        requested = NO_POSITIONS;
        storage.unreserve(reservedBytes);
        reservedBytes = 0;
    }
}
