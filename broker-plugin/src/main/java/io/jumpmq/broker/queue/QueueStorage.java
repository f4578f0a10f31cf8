package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.MessageHeader;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** What a queue's messages take: which of them its log has, how many of all are persistent, and what headers take in memory. */
final class QueueStorage {

    private final MessageLog log;

    private int persistent;
    private long persistentBytes;

    /** Of all messages that take memory. */
    private long headerBytes;

    /** In the order of their positions. */
    private final ArrayDeque<PendingConfirm> becomingDurable = new ArrayDeque<>();

    QueueStorage(MessageLog log) {
        this.log = log;
    }

    /** How many messages are persistent, those among them that only the log has. */
    int persistent() {
        return persistent;
    }

    /** Size of their bodies. */
    long persistentBytes() {
        return persistentBytes;
    }

    /** Size of what the messages in memory have beside their bodies; what several share counts for each. */
    long headerBytes() {
        return headerBytes;
    }

    /** Appends a persistent entry to the log, and sees to it that the publisher learns when it is durable. */
    void append(QueueEntry entry, @Nullable PublishTicket ticket) {
        entry.logged = true;
        countPersistent(entry);
        if (ticket != null) {
            entry.confirm = new PendingConfirm(entry.position(), ticket);
            becomingDurable.add(entry.confirm);
        }
        if (log.append(entry, true)) {
            confirm(entry);
        }
    }

    /** A publisher wants to know when all is durable that the log has by now. */
    void awaitDurable(PublishTicket ticket) {
        becomingDurable.add(new PendingConfirm(PendingConfirm.NOTHING, ticket));
        durable(PendingConfirm.NOTHING);
    }

    /** The log says that everything up to and including this position is durable. */
    void durable(long position) {
        while (!becomingDurable.isEmpty() && becomingDurable.element().position() <= position) {
            becomingDurable.remove().accept();
        }
    }

    void countPersistent(QueueEntry entry) {
        entry.persistent = true;
        persistent++;
        persistentBytes += entry.bodyBytes();
    }

    private void uncountPersistent(QueueEntry entry) {
        if (entry.persistent) {
            entry.persistent = false;
            persistent--;
            persistentBytes -= entry.bodyBytes();
        }
    }

    /** An entry stays in memory. */
    void countHeaders(QueueEntry entry) {
        if (!entry.headersCounted) {
            entry.headersCounted = true;
            headerBytes += entry.headerBytes();
        }
    }

    /** An entry that the log has leaves memory. */
    void uncountHeaders(QueueEntry entry) {
        if (entry.headersCounted) {
            entry.headersCounted = false;
            headerBytes -= entry.headerBytes();
        }
    }

    /** An entry that is in memory says something else from now on, and does so in the log, too. */
    void annotate(QueueEntry entry, MessageHeader header) {
        uncountHeaders(entry);
        entry.annotate(header);
        countHeaders(entry);
        if (entry.logged) {
            log.annotated(entry, entry.persistent);
        }
    }

    /** An entry leaves memory; the log gets it if it has not got it. */
    void pageOut(QueueEntry entry) {
        uncountHeaders(entry);
        if (!entry.logged) {
            entry.logged = true;
            log.append(entry, false);
        }
    }

    /** An entry is none of the queue's any more, but the log is to keep it. */
    void release(QueueEntry entry) {
        uncountPersistent(entry);
        uncountHeaders(entry);
    }

    /** An entry is gone. No crash can lose it any more: its publisher need not wait for the log. */
    void forget(QueueEntry entry) {
        release(entry);
        if (entry.logged) {
            entry.logged = false;
            log.delete(entry.position());
        }
        confirm(entry);
    }

    private void confirm(QueueEntry entry) {
        if (entry.confirm != null) {
            entry.confirm.accept();
            durable(PendingConfirm.NOTHING);
        }
    }

    /** The log has so many persistent ones, from before a restart. */
    void recovered(int count, long bytes) {
        persistent += count;
        persistentBytes += bytes;
    }

    /** So many persistent ones that only the log has are lost or deleted, or are counted one by one from now on. */
    void dropped(int count, long bytes) {
        persistent -= count;
        persistentBytes -= bytes;
    }

    /** The queue is deleted, and all that the log has of it: nobody can lose any more what the queue took over. */
    void clear() {
        persistent = 0;
        persistentBytes = 0;
        headerBytes = 0;
        durable(Long.MAX_VALUE);
    }
}
