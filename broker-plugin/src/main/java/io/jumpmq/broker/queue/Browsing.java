package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads one page of a queue's messages without delivering them, from memory and from the log. It runs on the queue's
 * loop.
 */
final class Browsing {
    private static final int PAGE_MESSAGES = 1_000;
    private static final int READ_BYTES = 1 << 20;

    private final TreeMap<Long, LogListener.Stored> page = new TreeMap<>();
    private final TreeSet<Long> unreadable = new TreeSet<>();
    private final long from;
    private final long end;

    /** Messages from this position on belong to later pages. */
    private long next;

    /**
     * Whether the page includes an unsettled delivery whose body was dropped from memory, and so must be read from the
     * log.
     */
    private boolean hasReleased;

    Browsing(long from, long end) {
        this.from = from;
        this.end = end;
        this.next = end;
    }

    /** Adds a message that is in memory to the page, if its position is in the page's range. Returns whether later messages still may be. */
    boolean offer(QueueEntry entry) {
        if (entry.position() < from || entry.position() >= next) {
            return entry.position() < from;
        } else if (!entry.hasBody()) {
            hasReleased = true;
        } else {
            page.put(entry.position(), entry.stored(entry.persistent()));
            if (page.size() > PAGE_MESSAGES) {
                next = page.pollLastEntry().getKey();
            }
        }
        return true;
    }

    /** Adds the messages that must be read from the log, and passes the page to the receiver. */
    void finish(QueueStorage storage, Receiver<Browsed> receiver) {
        finish(storage, storage.pagedOut.count() == 0 ? end : from, receiver);
    }

    /** As {@link #finish(QueueStorage, Receiver)}, if no paged-out message below {@code firstPagedOut} is wanted. */
    void finish(QueueStorage storage, long firstPagedOut, Receiver<Browsed> receiver) {
        long start = hasReleased ? from : firstPagedOut;
        if (start >= next) {
            receiver.receive(result());
        } else {
            storage.log().read(start, PAGE_MESSAGES, READ_BYTES, loaded -> {
                add(loaded);
                receiver.receive(result());
            });
        }
    }

    private void add(LogListener.Loaded loaded) {
        loaded.last().ifPresent(last -> next = Math.min(next, last + 1));
        loaded.unreadable().forEach(damaged -> unreadable.add(damaged.position()));
        for (LogListener.Stored stored : loaded.messages()) {
            if (stored.death() == null && !stored.isState()) {
                page.putIfAbsent(stored.position(), stored);
            }
        }
    }

    /** The positions in the finished page at which the log has a damaged entry. */
    Set<Long> unreadable() {
        return unreadable.headSet(next);
    }

    private Browsed result() {
        return new Browsed(List.copyOf(page.headMap(next).values()), next, end);
    }
}
