package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Sum;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * A plain queue's messages that wait for a delayed retry. When its delay ends, each returns to the {@link
 * PagedSequence} of its priority, without being loaded if it is paged out.
 */
final class ParkedMessages {
    private record PagedOut(int priority, int bodyBytes, boolean isPersistent) {}

    final Sum sum = new Sum();
    private final TreeMap<Long, QueueEntry> resident = new TreeMap<>();
    private final TreeMap<Long, PagedOut> pagedOut = new TreeMap<>();
    private final Sum total;
    private final Pager pager;
    private final IntFunction<PagedSequence> sequenceOf;
    private long residentBytes;

    /** @param total the totals of the whole backlog */
    ParkedMessages(QueueStorage storage, Sum total, IntFunction<PagedSequence> sequenceOf) {
        this.total = total;
        this.pager = new Pager(0, storage, total);
        this.sequenceOf = sequenceOf;
    }

    long firstPosition() {
        return Math.min(
                resident.isEmpty() ? PagedPositions.NONE : resident.firstKey(),
                pagedOut.isEmpty() ? PagedPositions.NONE : pagedOut.firstKey());
    }

    /** Whether a message before a position passes a test. One that is paged out is presumed to. */
    boolean hasBefore(long position, Predicate<Message> test) {
        return !pagedOut.headMap(position).isEmpty()
                || resident.headMap(position).values().stream().anyMatch(entry -> test.test(entry.message()));
    }

    /** The sequence of the oldest message, which must exist. */
    PagedSequence firstSequence() {
        QueueEntry entry = resident.get(firstPosition());
        return sequenceOf.apply(entry == null ? pagedOut.firstEntry().getValue().priority : entry.priority());
    }

    void add(QueueEntry entry) {
        count(1, entry);
        if (entry.hasBody()) {
            resident.put(entry.position(), entry);
        } else {
            pageOut(entry);
        }
    }

    private void count(int sign, QueueEntry entry) {
        residentBytes += (long) sign * entry.footprint();
        sum.add(sign, (long) sign * entry.bodyBytes());
        total.add(sign, (long) sign * entry.bodyBytes());
    }

    /** Returns a message to its sequence, if it is here. */
    void release(long position) {
        QueueEntry entry = resident.remove(position);
        PagedOut paged = pagedOut.remove(position);
        if (entry != null) {
            count(-1, entry);
            sequenceOf.apply(entry.priority()).insert(entry);
        } else if (paged != null) {
            sum.add(-1, -paged.bodyBytes);
            sequenceOf.apply(paged.priority).insertPagedOut(position, pager, paged.bodyBytes, paged.isPersistent);
        }
    }

    void forEachHeld(Consumer<QueueEntry> visitor) {
        resident.values().forEach(visitor);
    }

    /** Pages out all messages if they take more than {@code keepBytes}. */
    void pageOut(long keepBytes) {
        if (residentBytes > keepBytes) {
            resident.values().forEach(this::pageOut);
            resident.clear();
        }
    }

    private void pageOut(QueueEntry entry) {
        residentBytes -= entry.footprint();
        pager.pageOut(entry);
        pagedOut.put(entry.position(), new PagedOut(entry.priority(), entry.bodyBytes(), entry.persistent()));
    }
}
