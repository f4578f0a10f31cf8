package io.jumpmq.broker.queue;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Publishes a queue's dead messages to its dead-letter exchange, as far as it has credit. The others wait in a {@link PagedSequence},
 * on disk if memory is short, and are sent in the order in which they were published.
 *
 * <p>With the strategy {@code at-least-once}, a message stays in the queue's counts until its dead letter is safe. One that failed is
 * retried after a while, and others pass it. Otherwise a message leaves the counts when it is sent. If its target cannot be reached, it
 * waits again, and nothing is sent until the retry.
 */
final class DeadLettering {
    /** For {@code at-least-once}; as many as in RabbitMQ. */
    static final int MAX_IN_FLIGHT = 32;

    static final long RETRY_MILLIS = 1_000;

    /** The memory that the log's index needs in addition for a dead message. */
    private static final int INDEX_BYTES = 112;

    private final QueueOutput output;
    private final QueueStorage storage;
    private final QueueCounters counters;

    /** Those that wait, and those that are {@link #kept}. */
    private final Sum total = new Sum();

    private final PagedSequence waiting;

    /** Sent under {@code at-least-once}, and not yet safe. */
    private final Set<QueueEntry> kept = new LinkedHashSet<>();

    /** Those of them that wait for the retry. */
    private final List<QueueEntry> failed = new ArrayList<>();

    private long retryAtMillis = QueueEntry.NEVER;
    private boolean hasExchange;
    private boolean atLeastOnce;

    DeadLettering(QueueOutput output, QueueStorage storage, QueueCounters counters) {
        this.output = output;
        this.storage = storage;
        this.counters = counters;
        this.waiting = new PagedSequence(PagedSequence.DEAD, Priorities.ALL, storage, total);
    }

    /** Applies new settings, also to the messages that wait. */
    void adopt(QueueSettings settings) {
        hasExchange = settings.deadLetterExchange() != null;
        atLeastOnce = settings.deadLettersAtLeastOnce();
        if (!atLeastOnce) {
            for (QueueEntry entry : failed) {
                if (unkeep(entry)) {
                    waiting.insert(entry);
                }
            }
            failed.clear();
            retryAtMillis = QueueEntry.NEVER;
            send();
        }
    }

    int count() {
        return total.count;
    }

    /** Size of the bodies. */
    long bytes() {
        return total.bytes;
    }

    /** The memory that the log needs to remember the deaths of paged-out messages. */
    long indexBytes() {
        return (long) waiting.pagedOutCount() * INDEX_BYTES;
    }

    /** Whether dead letters wait for credit. */
    boolean isBehind() {
        return !waiting.isEmpty();
    }

    /** When {@link #tick} has something to do. */
    long retryAtMillis() {
        return retryAtMillis;
    }

    /** Takes a message that has left the backlog, or was rejected. The log needs its death only if it may be recovered as dead. */
    void die(QueueEntry entry, DeathReason reason) {
        die(entry, reason, atLeastOnce || isBehind() || !hasCredit() || (hasExchange && output.isReplicated()));
    }

    /** Takes a message that the full queue has refused. It lies among ready messages in the log, so its death is always recorded. */
    void refused(QueueEntry entry) {
        if (hasExchange) {
            storage.store(entry, null);
        }
        die(entry, DeathReason.MAXLEN, true);
    }

    private void die(QueueEntry entry, DeathReason reason, boolean isRecorded) {
        counters.died(reason);
        output.died(reason);
        entry.setDeath(reason);
        if (isRecorded) {
            storage.recordDeath(entry);
        }
        storage.countHeaders(entry);
        waiting.insert(entry);
        send();
        if (isBehind()) {
            storage.noteMayPageOut();
        }
    }

    private void send() {
        while (isBehind() && hasCredit()) {
            if (waiting.head() == null) {
                waiting.load(PagedSequence.MAX_LOAD_MESSAGES, output.keepBytes(), 0);
                return;
            }
            send(waiting.take());
        }
    }

    private boolean hasCredit() {
        boolean isOpen = atLeastOnce ? kept.size() < MAX_IN_FLIGHT : retryAtMillis == QueueEntry.NEVER;
        return !hasExchange || (isOpen && output.hasDeadLetterCredit());
    }

    private void send(QueueEntry entry) {
        DeathReason reason = Objects.requireNonNull(entry.death());
        if (!hasExchange) {
            output.dropped(reason);
            storage.discard(entry);
            return;
        }
        if (!atLeastOnce) {
            storage.release(entry);
        } else if (kept.add(entry)) {
            total.add(1, entry.bodyBytes());
        }
        output.deadLetter(entry, reason);
    }

    private boolean unkeep(QueueEntry entry) {
        boolean wasKept = kept.remove(entry);
        if (wasKept) {
            total.add(-1, -entry.bodyBytes());
        }
        return wasKept;
    }

    /** A dead letter is safe, or has been given up. */
    void delivered(QueueEntry entry) {
        unkeep(entry);
        storage.discard(entry);
        send();
    }

    /** A dead letter is to be sent again, unless it has been purged. */
    void failed(QueueEntry entry, long nowMillis) {
        if (entry.death() == null) {
            return;
        }
        if (atLeastOnce && kept.contains(entry)) {
            failed.add(entry);
        } else {
            unkeep(entry);
            storage.retain(entry);
            storage.recordDeath(entry);
            waiting.insert(entry);
            storage.noteMayPageOut();
        }
        retryAtMillis = Math.min(retryAtMillis, nowMillis + RETRY_MILLIS);
    }

    /** Retries what is due, and uses new credit. */
    void tick(long nowMillis) {
        if (retryAtMillis <= nowMillis) {
            retryAtMillis = QueueEntry.NEVER;
            failed.forEach(this::send);
            failed.clear();
        }
        send();
    }

    void forEachHeld(Consumer<QueueEntry> visitor) {
        kept.forEach(visitor);
        waiting.forEachHeld(visitor);
    }

    void pageOut(long keepBytes) {
        waiting.pageOut(keepBytes);
    }

    /** The log has these dead messages from before the queue began. */
    void recover(List<LogListener.Died> recovered) {
        recovered.forEach(dead ->
                waiting.recover(dead.position(), dead.position(), new LogListener.Group(0, 1, dead.bodyBytes())));
        send();
    }

    void loaded(LogListener.Loaded loaded) {
        waiting.loaded(loaded);
        send();
    }

    /** The queue is about to be deleted: sends what waits in memory without credit, if nothing else would keep it. */
    void flush() {
        while (!atLeastOnce && retryAtMillis == QueueEntry.NEVER && waiting.head() != null) {
            send(waiting.take());
        }
    }

    /** Removes all messages; see {@link PagedSequence#clear}. */
    void clear(Consumer<QueueEntry> held) {
        List.copyOf(kept).stream().filter(this::unkeep).forEach(held);
        failed.clear();
        waiting.clear(held);
        retryAtMillis = QueueEntry.NEVER;
    }
}
