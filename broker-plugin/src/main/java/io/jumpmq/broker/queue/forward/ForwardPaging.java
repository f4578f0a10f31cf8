package io.jumpmq.broker.queue.forward;

import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Manages the memory of the dead letters and delayed messages that {@link Forwarding} is sending, as far as their
 * source queue still counts them among its messages. It pages out those that wait for a retry and have no copy in
 * flight.
 */
public final class ForwardPaging {
    public static final int TICKET = -2;

    public final Pager pager;

    private final QueueStorage storage;
    private final Sum total;
    private final Set<ForwardedMessage> inFlight = new LinkedHashSet<>();
    private final Set<ForwardedMessage> waiting = new LinkedHashSet<>();
    /** The messages in flight that the queue no longer counts. The log may not know that they have died. */
    private final Set<ForwardedMessage> uncounted = new LinkedHashSet<>();

    private long waitingBytes;
    private List<ForwardedMessage> loading = List.of();

    ForwardPaging(QueueStorage storage, Sum total) {
        this.storage = storage;
        this.total = total;
        this.pager = new Pager(TICKET, storage, total);
    }

    /** Adds a message to the queue's counts, because it has to wait for a target. */
    void retain(ForwardedMessage message) {
        if (!message.isCounted) {
            message.isCounted = true;
            total.add(1, message.entry().bodyBytes());
            storage.retain(message.entry());
            storage.recordDeath(message.entry());
        }
    }

    /** Reclassifies a message in memory as in flight or waiting, or deletes it if all its targets are done. */
    void update(ForwardedMessage message) {
        QueueEntry entry = message.entry();
        inFlight.remove(message);
        uncounted.remove(message);
        if (waiting.remove(message)) {
            waitingBytes -= entry.footprint();
        }
        if (message.open == 0) {
            remove(message, storage::discard);
        } else if (message.inFlight == 0) {
            recordReceipts(message);
            waiting.add(message);
            waitingBytes += entry.footprint();
            storage.noteMayPageOut();
        } else if (message.isCounted) {
            inFlight.add(message);
        } else {
            uncounted.add(message);
        }
    }

    private void recordReceipts(ForwardedMessage message) {
        if (message.unrecorded != null) {
            storage.annotate(message.entry(), ForwardReceipts.with(message.entry(), message.unrecorded));
            message.unrecorded = null;
        }
    }

    private void remove(ForwardedMessage message, Consumer<QueueEntry> removed) {
        message.isGone = true;
        if (message.isCounted) {
            total.add(-1, -message.entry().bodyBytes());
        }
        removed.accept(message.entry());
    }

    public void pageOut(long keepBytes) {
        if (waitingBytes > keepBytes) {
            for (ForwardedMessage message : waiting) {
                pager.pageOut(message.entry());
                message.entry = null;
            }
            waiting.clear();
            waitingBytes = 0;
        }
    }

    /**
     * Starts to load the first messages that wait for one target, if the first is paged out. Returns false if no load
     * can start now.
     */
    boolean load(PriorityQueue<ForwardedMessage> backlog, int maxMessages) {
        int count = Math.min(Math.min(maxMessages, backlog.size()), pager.messagesIn(storage.keepBytes() / 2));
        if (!pager.isIdle() || pager.isStopped() || !pager.reserve(count, 0)) {
            return false;
        }
        List<ForwardedMessage> first =
                Stream.generate(backlog::remove).limit(count).toList();
        backlog.addAll(first);
        loading = first.stream()
                .filter(message -> message.entry == null && !message.isGone)
                .toList();
        pager.load(loading.stream().mapToLong(message -> message.position).toArray());
        return true;
    }

    public void loaded(LogListener.Loaded loaded) {
        Iterator<ForwardedMessage> requested = loading.iterator();
        for (Pager.Page page : pager.pages(loaded)) {
            ForwardedMessage message = requested.next();
            if (page.stored() != null) {
                message.entry = pager.pageIn(page.stored(), 0);
                update(message);
            } else if (page.stops()) {
                pager.stop();
            } else {
                message.isGone = true;
                pager.skip(page.bodyBytes());
            }
        }
        loading = List.of();
    }

    public void forEachHeld(Consumer<QueueEntry> visitor) {
        held().map(ForwardedMessage::entry).forEach(visitor);
    }

    public void forEachUncounted(Consumer<QueueEntry> visitor) {
        uncounted.forEach(message -> visitor.accept(message.entry()));
    }

    void clear(Consumer<QueueEntry> removed) {
        held().forEach(message -> remove(message, removed));
        inFlight.clear();
        waiting.clear();
        waitingBytes = 0;
        pager.clear();
    }

    private Stream<ForwardedMessage> held() {
        return Stream.concat(inFlight.stream(), waiting.stream());
    }
}
