package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A FIFO queue in linked chunks, so that a backlog of millions grows without copying, and emptied chunks are freed. */
final class EntryList {
    /**
     * The capacity of the first chunk, which is small because most queues stay short. Each further chunk is twice as
     * large, up to {@link #MAX_CHUNK}.
     */
    private static final int MIN_CHUNK = 8;

    private static final int MAX_CHUNK = 128;

    private Chunk first = new Chunk(MIN_CHUNK);
    private Chunk last = first;

    /** Where the first entry is in the first chunk. */
    private int head;

    /** Where the next entry goes in the last chunk. */
    private int tail;

    boolean isEmpty() {
        return first == last && head == tail;
    }

    void append(QueueEntry entry) {
        if (tail == last.entries.length) {
            Chunk added = new Chunk(Math.min(MAX_CHUNK, 2 * tail));
            last.next = added;
            last = added;
            tail = 0;
        }
        last.entries[tail++] = entry;
    }

    QueueEntry head() {
        QueueEntry entry = isEmpty() ? null : first.entries[head];
        if (entry == null) {
            throw new NoSuchElementException("the line is empty");
        }
        return entry;
    }

    QueueEntry take() {
        QueueEntry entry = head();
        first.entries[head++] = null;
        if (isEmpty()) {
            head = 0; // The chunk is reused, so a short queue stays in its first slots.
            tail = 0;
        } else if (head == first.entries.length) {
            dropFirst();
        }
        return entry;
    }

    void forEach(Consumer<QueueEntry> visitor) {
        forFirst(Integer.MAX_VALUE, visitor);
    }

    void forFirst(int limit, Consumer<QueueEntry> visitor) {
        int from = head;
        int left = limit;
        for (Chunk chunk = first; chunk != null && left > 0; chunk = chunk.next) {
            int to = chunk == last ? tail : chunk.entries.length;
            for (int i = from; i < to && left > 0; i++, left--) {
                visitor.accept(Objects.requireNonNull(chunk.entries[i]));
            }
            from = 0;
        }
    }

    private void dropFirst() {
        Chunk drained = first;
        first = Objects.requireNonNull(drained.next, "the line goes on behind a drained chunk");
        head = 0;
        drained.next = null; // Unlink it, or a dead chunk in the old generation would keep its successors alive.
    }

    private static final class Chunk {
        final @Nullable QueueEntry[] entries;

        @Nullable Chunk next;

        Chunk(int places) {
            entries = new QueueEntry[places];
        }
    }
}
