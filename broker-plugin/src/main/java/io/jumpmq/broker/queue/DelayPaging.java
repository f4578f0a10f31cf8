package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The paged-out messages of a {@link DelayBacklog}. The log's index has no due times, so a queue that starts reads all its messages
 * once; until that scan ends, any of them may be the first. One load is in flight at most.
 */
final class DelayPaging {
    private static final int MAX_LOAD_BYTES = 1 << 20;
    private static final long NO_SCAN = -1;

    private record Pending(long dueMillis, long position) {}

    private final QueueStorage storage;
    private final Sum total;
    private final Consumer<QueueEntry> pagedIn;
    private final Sum.PagedOut pagedOut = new Sum.PagedOut();
    private final DueHeap heap = new DueHeap();

    /** What the load in flight asks for, in due order. These are not in the heap meanwhile. */
    private final List<Pending> loading = new ArrayList<>(0);

    private long reservedBytes;
    private boolean awaitsMemory;

    /** The last position that the scan has to read. */
    private long scanLast = NO_SCAN;

    /** Tells answers to loads from before a {@link #clear}. */
    private int ticket;

    private volatile boolean isStopped;

    /** @param total of all pending messages */
    DelayPaging(QueueStorage storage, Sum total, Consumer<QueueEntry> pagedIn) {
        this.storage = storage;
        this.total = total;
        this.pagedIn = pagedIn;
    }

    boolean isStopped() {
        return isStopped;
    }

    /** Whether a paged-out message may have to leave before this one. */
    boolean mayPrecede(QueueEntry entry) {
        return scanLast != NO_SCAN
                || isStopped
                || (!loading.isEmpty() && precedes(loading.get(0).dueMillis, loading.get(0).position, entry))
                || (!heap.isEmpty() && precedes(heap.firstDueMillis(), heap.firstPosition(), entry));
    }

    private static boolean precedes(long dueMillis, long position, QueueEntry entry) {
        return DueHeap.precedes(dueMillis, position, entry.expiresAtMillis(), entry.position());
    }

    /** When {@link #load} has something to do. */
    long nextDueMillis() {
        boolean waits = scanLast != NO_SCAN || !loading.isEmpty() || awaitsMemory || isStopped;
        return waits || heap.isEmpty() ? QueueEntry.NEVER : heap.firstDueMillis();
    }

    void pageOut(QueueEntry entry) {
        heap.add(entry.expiresAtMillis(), entry.position());
        storage.pageOut(entry, pagedOut);
    }

    void resume() {
        awaitsMemory = false;
    }

    void recover(LogListener.Recovered found) {
        for (LogListener.Group group : found.ready()) {
            total.add(group.count(), group.bytes());
            storage.recovered(group, pagedOut);
        }
        scanLast = found.last();
        scan(found.first());
    }

    private void scan(long from) {
        storage.log().load(from, Priorities.ALL, PagedSequence.MAX_LOAD_MESSAGES, MAX_LOAD_BYTES, ticket);
    }

    /**
     * Loads the first messages that are due.
     *
     * @param heldBytes what the queue holds and cannot page out
     */
    void load(long wallMillis, long keepBytes, long heldBytes) {
        if (nextDueMillis() > wallMillis) {
            return;
        }
        long messageBytes = Message.OVERHEAD_BYTES + pagedOut.bytes / Math.max(1, pagedOut.count);
        long most = Math.min(PagedSequence.MAX_LOAD_MESSAGES, Math.min(MAX_LOAD_BYTES, keepBytes) / messageBytes);
        long bytes = Math.max(1, most) * messageBytes;
        if (!storage.reserve(bytes, heldBytes + messageBytes)) {
            awaitsMemory = true;
            return;
        }
        reservedBytes = bytes;
        do {
            loading.add(new Pending(heap.firstDueMillis(), heap.firstPosition()));
            heap.removeFirst();
        } while (loading.size() < most && !heap.isEmpty() && heap.firstDueMillis() <= wallMillis);
        long[] positions = loading.stream().mapToLong(Pending::position).toArray();
        storage.log().load(positions, (int) Math.min(Integer.MAX_VALUE, bytes), ticket);
    }

    void loaded(LogListener.Loaded loaded) {
        if (loaded.ticket() != ticket) {
            return;
        }
        if (loaded.stops()) {
            isStopped = true;
            endLoad();
        } else if (scanLast != NO_SCAN) {
            scanned(loaded);
        } else {
            pageIn(loaded);
        }
        if (scanLast == NO_SCAN && heap.isEmpty() && !isStopped) {
            dropAccounts(); // The size of a message that the log has lost may be unknown.
        }
    }

    private void scanned(LogListener.Loaded loaded) {
        long reached = loaded.messages().isEmpty() && loaded.unreadable().isEmpty() ? scanLast : -1;
        for (LogListener.Stored stored : loaded.messages()) {
            reached = Math.max(reached, stored.position());
            if (stored.position() <= scanLast) {
                heap.add(stored.expiresAtMillis(), stored.position());
            }
        }
        for (LogListener.Unreadable unreadable : loaded.unreadable()) {
            reached = Math.max(reached, unreadable.position());
            if (unreadable.position() <= scanLast) {
                skip(unreadable.bodyBytes());
            }
        }
        if (reached < scanLast) {
            scan(reached + 1);
        } else {
            scanLast = NO_SCAN;
        }
    }

    private void pageIn(LogListener.Loaded loaded) {
        Map<Long, Runnable> answers = new HashMap<>();
        loaded.messages()
                .forEach(one -> answers.put(one.position(), () -> pagedIn.accept(storage.loaded(one, 0, pagedOut))));
        loaded.unreadable().forEach(one -> answers.put(one.position(), () -> skip(one.bodyBytes())));
        boolean foundNone = answers.isEmpty();
        for (Pending asked : loading) {
            if (answers.isEmpty() && !foundNone) {
                heap.add(asked.dueMillis, asked.position); // Beyond the limit in bytes.
            } else { // The log reads from the front, so a position that it has passed over is not there.
                Runnable answer = answers.remove(asked.position);
                if (answer == null) {
                    skip(0);
                } else {
                    answer.run();
                }
            }
        }
        endLoad();
    }

    private void skip(int bodyBytes) {
        total.add(-1, -bodyBytes);
        storage.unreadable(bodyBytes, pagedOut);
    }

    private void endLoad() {
        loading.clear();
        storage.unreserve(reservedBytes);
        reservedBytes = 0;
    }

    private void dropAccounts() {
        total.add(-pagedOut.count, -pagedOut.bytes);
        storage.dropped(pagedOut);
    }

    void clear() {
        ticket++;
        scanLast = NO_SCAN;
        isStopped = false;
        heap.clear();
        endLoad();
        dropAccounts();
    }
}
