package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.message.Delay;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.PublishTicket;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.broker.queue.stats.QueueCounters;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A queue's deduplication window: the ids of recently accepted messages. An id is as durable as its message. So a
 * transient message's id is lost in a restart, and never causes a persistent message to be discarded.
 */
public final class Deduplication {
    private static final int MAX_IDS = 16_000_000;

    /** The memory of an id, with its share of the table. */
    private static final int ID_BYTES = 32;

    private static final int MOVED_PAGE_IDS = 1024;

    /**
     * How often the queue deletes the log records of expired ids, and adapts the number of ids to its share of memory.
     */
    private static final long SWEEP_MILLIS = 1_000;

    private static final long NEVER = Long.MAX_VALUE;

    /** The header by which a message shortens the window for its own id, as in LavinMQ. */
    private static final String TTL_HEADER = "x-cache-ttl";

    private final QueueStorage storage;
    private final QueueOutput output;
    private final QueueCounters counters;
    private final IdSet persistentIds = new IdSet();
    private final IdSet transientIds = new IdSet();
    final IdLog log;

    /** The publisher confirms of discarded duplicates, which wait until the original messages are safe. */
    private final ArrayDeque<PublishTicket> waiting = new ArrayDeque<>(0);

    private DeduplicationSettings settings;
    private long maxIds = IdSet.CHUNK_IDS;
    private long sweepAtMillis = NEVER;

    /** The acceptance time of the newest id that was evicted because of the size limit. */
    private long evictedMillis = Long.MIN_VALUE;

    public Deduplication(
            DeduplicationSettings settings, QueueStorage storage, QueueOutput output, QueueCounters counters) {
        this.settings = settings;
        this.storage = storage;
        this.output = output;
        this.counters = counters;
        this.log = new IdLog(persistentIds, storage.states());
        storage.beforeRemoval(log::beforeRemoval);
        counters.recordWindow(counters.ids(), settings.windowMillis());
    }

    /** Applies new settings. A new duration also applies to the ids that are already in the window. */
    public void adopt(DeduplicationSettings next, long nowMillis) {
        expire(nowMillis);
        settings = next;
        sweep(nowMillis);
    }

    /** Null if the message has no id, or the queue does not deduplicate. */
    public @Nullable MessageId idOf(Message message) {
        MessageId id = settings.isEnabled() ? MessageId.of(message.header(), settings.ids()) : null;
        return id == null ? null : CopyMark.qualify(id, message.header());
    }

    /** Whether the window has a message's id. */
    public boolean knows(MessageId id, Message message, long nowMillis) {
        expire(nowMillis);
        long start = startMillis(nowMillis);
        return persistentIds.contains(id, start)
                || (!storage.isPersistent(message) && transientIds.contains(id, start));
    }

    /** Whether {@link #discard} would discard a message. */
    public boolean isDuplicate(Message message, long nowMillis) {
        MessageId id = idOf(message);
        return id != null && knows(id, message, nowMillis) && !Exemption.isGranted(message, settings.ids());
    }

    /**
     * Discards a duplicate, which is a message whose id the window {@link #knows}. Its publish is confirmed once the
     * original message is safe. Returns false, and does nothing, if the message has an {@link Exemption}.
     */
    public boolean discard(Message message, @Nullable PublishTicket ticket) {
        if (Exemption.isGranted(message, settings.ids())) {
            return false;
        }
        counters.countDuplicate();
        output.discardedDuplicate();
        if (ticket != null) {
            waiting.add(ticket);
            storage.log().whenSafe(() -> PublishTicket.accept(waiting.poll()));
        }
        return true;
    }

    /**
     * Prepares the {@link IdLog} for a new message, which may write a state record. So call it before the message gets
     * its position, and before {@link #store}.
     */
    public void prepare(Message message, long nowMillis) {
        if (storage.isPersistent(message)) {
            log.beforeAppend(storage.nextPosition(), nowMillis);
        }
    }

    /** Stores a new message and remembers its id. */
    public void store(MessageId id, QueueEntry entry, @Nullable PublishTicket ticket, long nowMillis) {
        storage.storeUntilSafe(entry, ticket);
        if (entry.persistent()) {
            log.appended(entry.position());
        }
        add(entry.persistent() ? persistentIds : transientIds, id, nowMillis - shortening(entry.message()));
        sweepAtMillis = Math.min(sweepAtMillis, nowMillis + SWEEP_MILLIS);
        report(nowMillis);
    }

    /**
     * By how many milliseconds a message's {@code x-cache-ttl} shortens the window. Its id is kept as if it had been
     * accepted that much earlier.
     */
    long shortening(Message message) {
        Object value = message.header().header(TTL_HEADER);
        long ttl = value == null ? 0 : Delay.number(value);
        return ttl > 0 ? Math.max(0, settings.windowMillis() - ttl) : 0;
    }

    /** The start of the window, which holds the ids that were accepted after this time. */
    private long startMillis(long nowMillis) {
        return nowMillis - settings.windowMillis();
    }

    /** Restores an id from the log. The id may appear twice, and its time may come from a node whose clock is ahead. */
    void restore(MessageId id, boolean persistent, long acceptedMillis, long nowMillis) {
        IdSet ids = persistent ? persistentIds : transientIds;
        long start = startMillis(nowMillis);
        if (acceptedMillis > start && !ids.contains(id, start)) {
            add(ids, id, Math.min(acceptedMillis, nowMillis));
        }
    }

    private void add(IdSet ids, MessageId id, long millis) {
        ids.add(id, millis);
        if (ids.end() % IdSet.CHUNK_IDS == 0 || size() == IdSet.CHUNK_IDS) {
            account();
        }
        evict();
    }

    private int size() {
        return persistentIds.size() + transientIds.size();
    }

    private void account() {
        long allowedBytes = output.holdIds(persistentIds.bytes() + transientIds.bytes());
        maxIds = Math.max(IdSet.CHUNK_IDS, Math.min(MAX_IDS, allowedBytes / ID_BYTES));
    }

    private void evict() {
        while (size() > maxIds) {
            IdSet older = persistentIds.oldestMillis() < transientIds.oldestMillis() ? persistentIds : transientIds;
            evictedMillis = Math.max(evictedMillis, older.oldestMillis());
            older.removeOldest();
            counters.countEvictedId();
        }
    }

    private void expire(long nowMillis) {
        persistentIds.removeUntil(startMillis(nowMillis));
        transientIds.removeUntil(startMillis(nowMillis));
    }

    private void report(long nowMillis) {
        counters.recordWindow(size(), nowMillis - Math.max(evictedMillis, startMillis(nowMillis)));
    }

    public long nextDeadline() {
        return sweepAtMillis;
    }

    public void tick(long nowMillis) {
        if (nowMillis >= sweepAtMillis) {
            sweep(nowMillis);
        }
    }

    void sweep(long nowMillis) {
        expire(nowMillis);
        account();
        evict();
        log.trim();
        report(nowMillis);
        sweepAtMillis = size() == 0 ? NEVER : nowMillis + SWEEP_MILLIS;
    }

    /** Writes the ids of transient messages to the log, if the queue is moving to another node with those messages. */
    public void saveTransient() {
        if (!storage.logsEverything()) {
            return;
        }
        for (long from = transientIds.first(); from < transientIds.end(); from += MOVED_PAGE_IDS) {
            byte[] page = IdPage.encode(0, transientIds, from, Math.min(from + MOVED_PAGE_IDS, transientIds.end()));
            storage.states().append(StateSlot.IDS, page, false, List.of());
        }
    }

    /**
     * Drops all ids from memory, leaves the log as it is, and passes each pending confirm of a duplicate to {@code
     * answer}.
     */
    public void close(Consumer<PublishTicket> answer) {
        storage.beforeRemoval(position -> {});
        expire(NEVER);
        account();
        sweepAtMillis = NEVER;
        waiting.forEach(answer);
        waiting.clear();
    }
}
