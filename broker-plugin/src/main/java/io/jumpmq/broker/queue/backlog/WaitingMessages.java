package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a plain queue has set aside, each for one {@link KeyWait}. Beyond a few megabytes they are paged out, and then
 * take two or three bytes here, so their number needs no limit. When a wait ends, its messages return to their {@link
 * PagedSequence} without being loaded.
 */
final class WaitingMessages {
    /** This much stays in memory if the queue's share allows it, so that a short wait needs no disk. */
    private static final long MAX_RESIDENT_BYTES = 4L * Pager.MAX_LOAD_BYTES;

    private record Origin(KeyWait keyWait, PagedSequence sequence) {}

    private record Group(TreeMap<Long, QueueEntry> resident, PositionList pagedOut, Pager pager, Sum size) {
        long firstPosition() {
            return Math.min(resident.isEmpty() ? PositionList.NONE : resident.firstKey(), pagedOut.first());
        }
    }

    final Sum sum = new Sum();
    private final Map<Origin, Group> groups = new LinkedHashMap<>();
    private final QueueStorage storage;
    private final Sum total;
    private long residentBytes;

    /** @param total the totals of the whole backlog */
    WaitingMessages(QueueStorage storage, Sum total) {
        this.storage = storage;
        this.total = total;
    }

    long firstPosition() {
        return groups.values().stream().mapToLong(Group::firstPosition).reduce(PositionList.NONE, Math::min);
    }

    /** Takes the head of a sequence, which must be in memory. */
    void add(PagedSequence sequence, KeyWait wait) {
        Group group = groups.computeIfAbsent(
                new Origin(wait, sequence),
                origin -> new Group(new TreeMap<>(), new PositionList(), new Pager(0, storage, total), new Sum()));
        QueueEntry entry = sequence.takeAside();
        count(group, 1, entry);
        group.resident.put(entry.position(), entry);
        residentBytes += entry.footprint();
        if (storage.log().loads()) {
            pageOut(MAX_RESIDENT_BYTES);
        }
    }

    private void count(Group group, int sign, QueueEntry entry) {
        long bytes = (long) sign * entry.bodyBytes();
        group.size.add(sign, bytes);
        sum.add(sign, bytes);
        total.add(sign, bytes);
    }

    /** Returns the messages of some waits to their sequences. */
    void release(Predicate<KeyWait> hasEnded) {
        for (Iterator<Map.Entry<Origin, Group>> each = groups.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<Origin, Group> next = each.next();
            if (hasEnded.test(next.getKey().keyWait)) {
                release(next.getValue(), next.getKey().sequence);
                each.remove();
            }
        }
    }

    private void release(Group group, PagedSequence sequence) {
        for (QueueEntry entry : group.resident.values()) {
            count(group, -1, entry);
            residentBytes -= entry.footprint();
            sequence.insert(entry);
        }
        if (group.pagedOut.size() > 0) {
            sum.add(-group.size.count(), -group.size.bytes());
            sequence.insertPagedOut(group.pagedOut, group.pager);
        }
    }

    /** Returns one message to its sequence, if it is here. */
    void release(LogListener.Stored stored) {
        groups.forEach((origin, group) -> {
            QueueEntry entry = remove(group, stored);
            if (entry != null) {
                count(group, -1, entry);
                origin.sequence.insert(entry);
            }
        });
    }

    private @Nullable QueueEntry remove(Group group, LogListener.Stored stored) {
        if (group.pagedOut.remove(stored.position())) {
            return group.pager.pageIn(stored, stored.message().header().priority());
        }
        QueueEntry entry = group.resident.remove(stored.position());
        residentBytes -= entry == null ? 0 : entry.footprint();
        return entry;
    }

    void forEachHeld(Consumer<QueueEntry> visitor) {
        groups.values().forEach(group -> group.resident.values().forEach(visitor));
    }

    /** Pages out all messages if they take more than {@code keepBytes}. */
    void pageOut(long keepBytes) {
        if (residentBytes > keepBytes) {
            for (Group group : groups.values()) {
                group.resident.values().forEach(entry -> {
                    group.pagedOut.add(entry.position());
                    group.pager.pageOut(entry);
                });
                group.resident.clear();
            }
            residentBytes = 0;
        }
    }
}
