package io.jumpmq.store.writer;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The copies of large fan-outs that wait for a later {@link WriteRound}, in the order of their arrival. One message may
 * have gigabytes of copies, so each round writes only one portion, and the other queues' operations go first.
 *
 * <p>A queue's operations keep their order: once one of them waits here, the later ones wait behind it. So does a request
 * that concerns all queues of a loop. Only the writing thread uses it.
 */
final class PostponedCopies {
    private static final long MAX_PORTION_BYTES = 4 << 20;
    private static final long PORTIONS_PER_SEGMENT = 16;

    /** The writer may write one portion while another is being flushed. */
    private static final int MAX_UNFLUSHED_PORTIONS = 2;

    /** One operation of a {@link WriteBatch}. */
    record Operation(
            byte kind, @Nullable QueueLog log, @Nullable Object thing, long first, long second) {}

    private final long portionBytes;
    private final AtomicInteger unflushedPortions = new AtomicInteger();
    private final ArrayDeque<Operation> operations = new ArrayDeque<>();

    /** The number of waiting operations, by queue id. */
    private final Map<Long, Integer> counts = new HashMap<>();

    PostponedCopies(long segmentBytes) {
        this.portionBytes = Math.min(MAX_PORTION_BYTES, segmentBytes / PORTIONS_PER_SEGMENT);
    }

    long portionBytes() {
        return portionBytes;
    }

    boolean isEmpty() {
        return operations.isEmpty();
    }

    /** A flush covers all that is written, so portions that ran far ahead of it would delay the next confirm after all. */
    boolean isPortionDue() {
        return !operations.isEmpty() && unflushedPortions.get() < MAX_UNFLUSHED_PORTIONS;
    }

    /** Counts a portion as unflushed until the returned action runs, on any thread. */
    Runnable beginPortion() {
        unflushedPortions.incrementAndGet();
        return unflushedPortions::decrementAndGet;
    }

    /** Whether an operation of this queue must wait behind earlier ones. Null stands for all queues. */
    boolean holdsBack(@Nullable QueueLog log) {
        return !operations.isEmpty() && (log == null || counts.containsKey(log.queue));
    }

    void add(Operation operation) {
        operations.add(operation);
        if (operation.log != null) {
            counts.merge(operation.log.queue, 1, Integer::sum);
        }
    }

    Operation removeFirst() {
        Operation first = operations.remove();
        if (first.log != null) {
            counts.computeIfPresent(first.log.queue, (queue, count) -> count == 1 ? null : count - 1);
        }
        return first;
    }
}
