package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.KeyLookup;
import io.jumpmq.broker.queue.elastic.MessageSelection;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.port.KeyPage;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.retry.KeyState;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and purges one page of a key's or a tenant's messages, on the queue's loop. The log's index has no keys, so an elastic queue
 * reads the messages of the key's bucket, and a plain queue reads all messages.
 *
 * <p>A failing message keeps its key parked in an elastic queue. A purge drops it last, because consumers would
 * otherwise get the key's remaining messages between two pages. A tenant's messages are dropped in order,
 * since consumers get those of its other keys anyway.
 */
public final class KeyBacklog {
    private final Backlog ready;
    private final UnackedMessages unacked;
    private final Deliveries deliveries;
    private final Retries retries;
    private final QueueStorage storage;
    private final KeyRange range;

    /** Null unless the queue is elastic. */
    private final @Nullable KeyLookup elastic;

    /** The range's messages; null unless the queue is elastic. */
    private final @Nullable MessageSelection selection;

    /** The key's hash, in an elastic queue. */
    private final long id;

    KeyBacklog(
            Backlog ready,
            UnackedMessages unacked,
            Deliveries deliveries,
            Retries retries,
            QueueStorage storage,
            KeyRange range,
            @Nullable KeyLookup elastic,
            long id) {
        this.ready = ready;
        this.unacked = unacked;
        this.deliveries = deliveries;
        this.retries = retries;
        this.storage = storage;
        this.range = range;
        this.elastic = elastic;
        this.id = id;
        String tenant = range.tenant();
        this.selection =
                elastic == null ? null : tenant == null ? elastic.ofKey(id, range.key()) : elastic.ofTenant(tenant);
    }

    /** As {@link #read}, but a tenant's whole backlog is only counted, which needs no read of the log. */
    public void preview(Receiver<KeyPage> receiver) {
        String name = range.tenant();
        long end = storage.nextPosition();
        Tenant tenant = elastic == null || name == null ? null : elastic.countedTenant(name);
        if (tenant != null && range.from() == 0 && range.before() >= end) {
            receiver.receive(new KeyPage(List.of(), tenant.ready(), tenant.unsettled(), 0, end, end));
        } else {
            read(receiver);
        }
    }

    /** Reads the page, at once or after reading the log. */
    public void read(Receiver<KeyPage> receiver) {
        Browsing browsing = new Browsing(range.from(), Math.min(range.before(), storage.nextPosition()));
        Receiver<Browsed> select = page -> receiver.receive(select(page, browsing));
        if (selection == null) {
            unacked.entries().forEach(browsing::offer);
            ready.forEachHeld(browsing::offer);
            browsing.finish(storage, select);
        } else {
            unacked.entries().filter(entry -> selection.has(entry.message())).forEach(browsing::offer);
            selection.visitHeld(browsing::offer);
            browsing.finish(storage, selection.nextPagedOut(range.from() - 1), select);
        }
    }

    private KeyPage select(Browsed page, Browsing browsing) {
        List<LogListener.Stored> messages =
                page.messages().stream().filter(this::hasKey).toList();
        int unsettled = countUnsettled(messages);
        long unreadable = browsing.unreadable().stream()
                .filter(position -> selection == null || selection.nextPagedOut(position - 1) == position)
                .count();
        return new KeyPage(messages, messages.size() - unsettled, unsettled, (int) unreadable, page.next(), page.end());
    }

    private boolean hasKey(LogListener.Stored stored) {
        return selection == null ? range.inPlainQueue().test(stored.message()) : selection.has(stored.message());
    }

    private int countUnsettled(List<LogListener.Stored> messages) {
        return (int) messages.stream().filter(this::isUnsettled).count();
    }

    private boolean isUnsettled(LogListener.Stored stored) {
        return unacked.attemptAt(stored.position()) != 0;
    }

    /** The position of the message that parks the key; {@link KeyState#NO_MESSAGE} if there is none. */
    public long failingPosition() {
        KeyState state = elastic == null || range.tenant() != null ? null : retries.key(id);
        return state == null ? KeyState.NO_MESSAGE : state.position();
    }

    /**
     * Drops the ready messages of a page that {@link #read} has returned.
     *
     * @param failing the message at the {@link #failingPosition}, if this is the last page and an earlier one had it
     */
    public KeyPage purge(KeyPage page, LogListener.@Nullable Stored failing, long nowMillis) {
        long kept = page.isLast() ? KeyState.NO_MESSAGE : failingPosition();
        List<QueueEntry> dropped = ready.removeAll(Stream.concat(Stream.ofNullable(failing), page.messages().stream())
                .filter(stored -> stored.position() != kept && !isUnsettled(stored))
                .toList());
        for (QueueEntry entry : dropped) {
            storage.discard(entry);
            retries.forget(entry);
        }
        int unsettled = countUnsettled(page.messages());
        deliveries.deliverReady(nowMillis);
        return new KeyPage(page.messages(), dropped.size(), unsettled, page.unreadable(), page.next(), page.before());
    }
}
