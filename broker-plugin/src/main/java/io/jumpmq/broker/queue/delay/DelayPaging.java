package io.jumpmq.broker.queue.delay;

import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * The paged-out messages of a {@link DelayBacklog}. The log's index has no due times, so a queue that starts scans all
 * its messages once to learn them. Until that scan ends, any unread message may be the next one due. At most one load
 * is in flight.
 */
final class DelayPaging {

    private static final long NO_SCAN = -1;

    private record Pending(long dueMillis, long position) {}

    private static final Comparator<Pending> BY_DUE_TIME =
            Comparator.comparingLong(Pending::dueMillis).thenComparingLong(Pending::position);

    private final Pager pager;
    private final StoredTimes times;
    private final Consumer<QueueEntry> pagedIn;
    private final DueHeap heap = new DueHeap();

    /** The messages that are being loaded, in the order of the request. They are not in the heap during the load. */
    private final List<Pending> loading = new ArrayList<>(0);

    /** The index of the message in {@link #loading} that is due first. It is 0 unless the clock was set meanwhile. */
    private int firstLoading;

    /** The last position that the scan has to read. */
    private long scanLast = NO_SCAN;

    /** @param total the totals of all pending messages */
    DelayPaging(QueueStorage storage, Sum total, Consumer<QueueEntry> pagedIn) {
        this.pager = new Pager(0, storage, total);
        this.times = storage.times();
        this.pagedIn = pagedIn;
    }

    boolean isStopped() {
        return pager.isStopped();
    }

    /** Whether a paged-out message may have to leave before this one. */
    boolean mayPrecede(QueueEntry entry) {
        return scanLast != NO_SCAN
                || pager.isStopped()
                || (!loading.isEmpty() && precedes(loading.get(firstLoading), entry))
                || (!heap.isEmpty() && precedes(heap.firstDueMillis(), heap.firstPosition(), entry));
    }

    private static boolean precedes(Pending pending, QueueEntry entry) {
        return precedes(pending.dueMillis, pending.position, entry);
    }

    private static boolean precedes(long dueMillis, long position, QueueEntry entry) {
        return DueHeap.precedes(dueMillis, position, entry.expiresAtMillis(), entry.position());
    }

    /** When the first paged-out message is due; {@link QueueEntry#NEVER} if there is none, or no load can start. */
    long nextDueMillis() {
        boolean waits = !pager.isIdle() || pager.isStopped();
        return waits || heap.isEmpty() ? QueueEntry.NEVER : heap.firstDueMillis();
    }

    void pageOut(QueueEntry entry) {
        heap.add(entry.expiresAtMillis(), entry.position());
        pager.pageOut(entry);
    }

    void followStep(long stepMillis) {
        heap.replaceDueTimes((position, dueMillis) -> times.afterStep(position, dueMillis, stepMillis));
        loading.replaceAll(one -> new Pending(times.afterStep(one.position, one.dueMillis, stepMillis), one.position));
        firstLoading = loading.isEmpty() ? 0 : loading.indexOf(Collections.min(loading, BY_DUE_TIME));
    }

    void resume() {
        pager.resume();
    }

    void recover(LogListener.Recovered found) {
        found.ready().forEach(pager::recover);
        scanLast = found.last();
        scan(found.first());
    }

    private void scan(long from) {
        pager.load(from, Priorities.ALL, Pager.MAX_LOAD_MESSAGES, Pager.MAX_LOAD_BYTES);
    }

    /**
     * Loads the next messages that are due. The destination queues' flow control limits how many loaded messages can
     * pile up in memory.
     */
    void load(long clockMillis, long keepBytes) {
        int most = pager.messagesIn(keepBytes);
        if (nextDueMillis() > clockMillis || !pager.reserve(most, pager.messageBytes())) {
            return;
        }
        firstLoading = 0;
        do {
            loading.add(new Pending(heap.firstDueMillis(), heap.firstPosition()));
            heap.removeFirst();
        } while (loading.size() < most && !heap.isEmpty() && heap.firstDueMillis() <= clockMillis);
        pager.load(loading.stream().mapToLong(Pending::position).toArray());
    }

    void loaded(LogListener.Loaded loaded) {
        if (loaded.stops()) {
            pager.endLoad();
            pager.stop();
        } else if (scanLast != NO_SCAN) {
            pager.endLoad();
            scanned(loaded);
        } else {
            pageIn(pager.pages(loaded));
        }
        if (scanLast == NO_SCAN && heap.isEmpty() && !pager.isStopped()) {
            pager.clear(); // The scan may have found fewer messages than the log had counted.
        }
    }

    private void scanned(LogListener.Loaded loaded) {
        long reached = loaded.messages().isEmpty() && loaded.unreadable().isEmpty() ? scanLast : -1;
        for (LogListener.Stored stored : loaded.messages()) {
            reached = Math.max(reached, stored.position());
            if (stored.position() <= scanLast) {
                heap.add(times.fromLog(stored.position(), stored.expiresAtMillis()), stored.position());
            }
        }
        for (LogListener.Unreadable unreadable : loaded.unreadable()) {
            reached = Math.max(reached, unreadable.position());
            if (unreadable.position() <= scanLast) {
                pager.skip(unreadable.bodyBytes());
            }
        }
        if (reached < scanLast) {
            scan(reached + 1);
        } else {
            scanLast = NO_SCAN;
        }
    }

    private void pageIn(List<Pager.Page> pages) {
        for (Pager.Page page : pages) {
            if (page.stored() == null) {
                pager.skip(page.bodyBytes());
            } else {
                pagedIn.accept(pager.pageIn(page.stored(), 0));
            }
        }
        loading.subList(pages.size(), loading.size()).forEach(unread -> heap.add(unread.dueMillis, unread.position));
        loading.clear();
    }

    void clear() {
        scanLast = NO_SCAN;
        heap.clear();
        loading.clear();
        pager.clear();
    }
}
