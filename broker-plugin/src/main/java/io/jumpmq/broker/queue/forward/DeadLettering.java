package io.jumpmq.broker.queue.forward;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.backlog.PagedSequence;
import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Publishes a queue's dead messages to its dead-letter exchange, as fast as the target queues' flow control (their
 * credit) allows. The other dead messages wait in a {@link PagedSequence}, on disk if memory is short, and are sent in
 * the order in which they were published.
 *
 * <p>With the strategy {@code at-least-once}, the queue counts a dead message among its messages until the dead letter
 * is safe. Otherwise it stops counting the message when the dead letter is sent, and counts it again if it has to wait
 * for a retry.
 */
public final class DeadLettering {
    /**
     * The most dead letters in flight under {@code at-least-once}, which is the same as in RabbitMQ. Retries do not
     * count, and a dead letter counts once for each target.
     */
    public static final int MAX_IN_FLIGHT = 32;

    /** The additional memory that the log's index needs for a dead message. */
    static final int INDEX_BYTES = 112;

    private final QueueOutput output;
    private final QueueStorage storage;
    private final QueueCounters counters;

    private final Forwarding forwarding;
    private final Consumer<QueueEntry> onDeath;

    /**
     * The number and size of the dead letters that wait to be sent, and of those in flight that the queue still counts
     * as its messages.
     */
    private final Sum total;

    private final PagedSequence waiting;
    private boolean hasExchange;
    private boolean atLeastOnce;

    public DeadLettering(
            QueueOutput output,
            QueueStorage storage,
            QueueCounters counters,
            Forwarding forwarding,
            Sum total,
            Consumer<QueueEntry> onDeath) {
        this.onDeath = onDeath;
        this.output = output;
        this.storage = storage;
        this.counters = counters;
        this.forwarding = forwarding;
        this.total = total;
        this.waiting = new PagedSequence(PagedSequence.DEAD, Priorities.ALL, storage, total);
    }

    /** Applies new settings, also to the messages that wait. */
    public void adopt(QueueSettings settings) {
        hasExchange = settings.deadLetterExchange() != null;
        atLeastOnce = settings.deadLettersAtLeastOnce();
        send();
    }

    public int count() {
        return total.count();
    }

    /** Size of the bodies. */
    public long bytes() {
        return total.bytes();
    }

    /** The memory that the log needs to remember the deaths of paged-out messages. */
    public long indexBytes() {
        return (long) waiting.pagedOutCount() * INDEX_BYTES;
    }

    /**
     * Whether dead letters wait for credit, or so many wait for a retry that tracking them uses up the queue's memory
     * allowance.
     */
    public boolean isBehind() {
        return !waiting.isEmpty() || forwarding.indexBytes() > output.keepBytes();
    }

    /** Whether the next dead letter is being loaded from the log. */
    public boolean isLoading() {
        return waiting.isHeadComing();
    }

    /**
     * Dead-letters a message that has left the backlog, or was rejected. The log marks it as dead only if the dead
     * letter may have to be sent after a restart or a failover.
     */
    public void die(QueueEntry entry, DeathReason reason) {
        die(entry, reason, atLeastOnce || isBehind() || !hasCredit() || (hasExchange && output.isReplicated()));
    }

    /**
     * Dead-letters a message that the full queue has refused. The log always marks it as dead. Otherwise it could not
     * be told from the ready messages around it in the log, and would be delivered.
     */
    public void refused(QueueEntry entry) {
        if (hasExchange) {
            storage.store(entry, null);
        }
        die(entry, DeathReason.MAXLEN, true);
    }

    private void die(QueueEntry entry, DeathReason reason, boolean isRecorded) {
        onDeath.accept(entry);
        counters.died(reason);
        output.died(reason);
        entry.setDeath(reason);
        if (!hasExchange && !entry.hasBody()) {
            send(entry); // It is discarded, so its body is not loaded.
            return;
        } else if (isRecorded || !entry.hasBody()) {
            storage.recordDeath(entry);
        }
        storage.countHeaders(entry);
        waiting.insert(entry);
        send();
        if (isBehind()) {
            storage.noteMayPageOut();
        }
    }

    /**
     * Reports whether a queue has taken the dead letter of a message that has just died, once all its targets have
     * answered for good. That may never happen, so the caller must end the wait with {@link #unwatch}.
     */
    public void watch(long position, Receiver<Boolean> isAccepted) {
        if (hasExchange) {
            forwarding.watch(position, isAccepted);
        } else {
            isAccepted.receive(false);
        }
    }

    public void unwatch(long position) {
        forwarding.unwatch(position);
    }

    /** Sends the waiting dead letters, as far as there is credit. */
    public void send() {
        while (!waiting.isEmpty() && hasCredit()) {
            if (waiting.head() == null) {
                waiting.load(Pager.MAX_LOAD_MESSAGES, output.keepBytes(), 0);
                return;
            }
            send(waiting.take());
        }
    }

    private boolean hasCredit() {
        boolean isOpen = !atLeastOnce || forwarding.firstAttempts() < MAX_IN_FLIGHT;
        return !hasExchange || (isOpen && output.hasCredit());
    }

    private void send(QueueEntry entry) {
        if (!hasExchange) {
            output.dropped(Objects.requireNonNull(entry.death()));
            storage.discard(entry);
            return;
        }
        if (atLeastOnce) {
            total.add(1, entry.bodyBytes());
        } else {
            storage.release(entry);
        }
        forwarding.send(entry, atLeastOnce);
    }

    public void forEachHeld(Consumer<QueueEntry> visitor) {
        waiting.forEachHeld(visitor);
    }

    public void pageOut(long keepBytes) {
        waiting.pageOut(keepBytes);
    }

    /** Adds the dead messages that the log had before the queue started. */
    public void recover(List<LogListener.Died> recovered) {
        recovered.forEach(dead ->
                waiting.recover(dead.position(), dead.position(), new LogListener.Group(0, 1, dead.bodyBytes())));
        send();
    }

    public void loaded(LogListener.Loaded loaded) {
        waiting.loaded(loaded);
        send();
    }

    /**
     * Before the queue is deleted, sends the dead letters in memory without waiting for credit. Under {@code
     * at-least-once} it sends none: they still count as the queue's messages, and are deleted with it.
     */
    public void flush() {
        while (!atLeastOnce && waiting.head() != null) {
            send(waiting.take());
        }
    }

    /** Removes all messages; see {@link PagedSequence#clear}. */
    public void clear(Consumer<QueueEntry> held) {
        waiting.clear(held);
    }
}
