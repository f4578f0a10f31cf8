package io.jumpmq.store.writer;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.metrics.StoreCounters;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.store.writer.DeferredMessages.Barrier;
import io.jumpmq.store.writer.DeferredMessages.Deferred;
import io.jumpmq.store.writer.DeferredMessages.Reached;
import io.jumpmq.store.writer.PostponedCopies.Operation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A write round: the operations from all event loops that the writing thread collects and then writes together. It
 * appends them to the segments, or defers them on a full disk. It leaves most of a large fan-out to later rounds. Only the writing thread uses it.
 */
final class WriteRound {
    private final MessageSegments segments;
    private final DeferredMessages deferred;
    private final PostponedCopies postponed;
    private final OpenQueues queues;
    private final StoreCounters counters;

    private final List<QueueLog> logs = new ArrayList<>();
    private final List<Runnable> recorded = new ArrayList<>();
    private final List<Runnable> flushed = new ArrayList<>();
    private final List<Runnable> loads = new ArrayList<>();
    private boolean journal;
    private boolean last;
    private long bytes;
    private int messages;

    /** Work for the writing thread. */
    @FunctionalInterface
    interface Request {
        void run(WriteRound round) throws IOException;
    }

    WriteRound(
            MessageSegments segments,
            DeferredMessages deferred,
            PostponedCopies postponed,
            OpenQueues queues,
            StoreCounters counters) {
        this.segments = segments;
        this.deferred = deferred;
        this.postponed = postponed;
        this.queues = queues;
        this.counters = counters;
    }

    /** The approximate memory that the round retains. */
    long bytes() {
        return bytes;
    }

    /** Whether a confirm, a catalog change, a replica, a read or the next portion of a fan-out waits for this round. */
    boolean isAwaited() {
        return !recorded.isEmpty() || !logs.isEmpty() || !flushed.isEmpty() || !loads.isEmpty();
    }

    /** The number of messages and requests in the round. */
    int operations() {
        return messages + recorded.size() + flushed.size() + loads.size();
    }

    /** Whether the flusher needs this round's result. */
    boolean hasResult() {
        return !recorded.isEmpty() || last || bytes > 0 || !logs.isEmpty() || !flushed.isEmpty();
    }

    /** The actions that start reads. */
    List<Runnable> loads() {
        return loads;
    }

    /** Marks this round as the last before the store stops. */
    void stop() {
        last = true;
    }

    /**
     * Notes a write to the catalog's journal. The action runs after the flush or, if there is a flush interval, as soon
     * as the round is written.
     */
    void catalogWritten(Runnable action) {
        journal = true;
        recorded.add(action);
    }

    /**
     * Runs an action once this round and the catalog's journal are flushed. The flush starts at once, even with a flush
     * interval.
     */
    void afterFlush(Runnable action) {
        flushed.add(action);
    }

    /** As {@link #afterFlush}, but also waits for the messages that are deferred on a full disk. */
    void whenFlushed(Runnable action) throws IOException {
        if (deferred.isEmpty() && segments.appendNotes()) {
            afterFlush(action);
        } else {
            deferred.add(new Barrier(action));
        }
    }

    /** Passes a task to a reading thread once this round is written. */
    void read(Executor thread, Runnable task) {
        loads.add(() -> thread.execute(task));
    }

    /** Saves an elastic queue's assignment table, unless the queue is deleted: nothing would ever delete that table. */
    void saveTable(QueueLog log, byte[] table) {
        if (queues.log(log.queue) == log) {
            segments.saveTable(log.queue, table);
        }
    }

    /**
     * Saves how far a replica has caught up with its leader. The record waits behind any deferred messages, because it
     * must not reach the disk before the messages that it covers.
     */
    private void saveProgress(QueueLog log, Progress progress) {
        if (!deferred.isEmpty()) {
            deferred.add(log, progress);
        } else {
            noteProgress(log, progress);
        }
    }

    private void noteProgress(QueueLog log, Progress progress) {
        if (queues.log(log.queue) == log) {
            segments.saveProgress(log.queue, progress);
        }
    }

    boolean hasDeferred(QueueLog log) {
        return deferred.contains(log);
    }

    void dropDeferred(QueueLog log) {
        bytes += deferred.cancelAll(log);
    }

    /**
     * Appends the operations that a full disk has deferred, while there is space and the round is smaller than the
     * limit.
     */
    void resumeDeferred(long maxBytes) throws IOException {
        while (!deferred.isEmpty() && bytes < maxBytes && resume(deferred.first())) {
            deferred.removeFirst();
        }
    }

    private boolean resume(DeferredMessages.Step step) throws IOException {
        if (step instanceof Barrier barrier) {
            if (!segments.appendNotes()) {
                return false;
            }
            afterFlush(barrier.action());
        } else if (step instanceof Reached reached) {
            reached.progress().forEach(this::noteProgress);
        } else if (step instanceof Deferred first) {
            if (first.message != null) {
                if (!segments.makeRoom(first.log.queue, first.message)) {
                    return false;
                }
                append(first.log, first.message);
                bytes += first.footprint;
            }
            if (first.isConfirmed) {
                durableTo(first.log, first.position);
            }
        }
        return true;
    }

    /** Applies a batch. The copies of shared messages beyond its first portion join the {@link PostponedCopies}. */
    void take(WriteBatch work) throws IOException {
        bytes += work.bytes;
        long copiedBytes = 0;
        for (int i = 0; i < work.size; i++) {
            Object thing = work.things[i];
            QueueLog log = work.logs[i];
            boolean isCopy = thing instanceof Stored stored && stored.message().sharedBody() != null;
            if (postponed.holdsBack(log) || (isCopy && copiedBytes >= postponed.portionBytes())) {
                postponed.add(new Operation(work.kinds[i], log, thing, work.first[i], work.second[i]));
                bytes -= footprintOf(thing);
            } else {
                copiedBytes += isCopy ? bytesToAppend(thing) : 0;
                apply(work.kinds[i], log, thing, work.first[i], work.second[i]);
            }
        }
    }

    /** Applies the next portion of the {@link PostponedCopies}. */
    void takePortion() throws IOException {
        recorded.add(postponed.beginPortion());
        long takenBytes = 0;
        while (!postponed.isEmpty() && takenBytes < postponed.portionBytes()) {
            Operation next = postponed.removeFirst();
            takenBytes += bytesToAppend(next.thing());
            bytes += footprintOf(next.thing());
            apply(next.kind(), next.log(), next.thing(), next.first(), next.second());
        }
    }

    private int bytesToAppend(@Nullable Object thing) {
        return thing instanceof Stored stored ? segments.bytesToAppend(stored) : 0;
    }

    private static int footprintOf(@Nullable Object thing) {
        return thing instanceof Stored stored ? stored.message().footprint() : 0;
    }

    private void apply(byte kind, @Nullable QueueLog log, @Nullable Object thing, long first, long second)
            throws IOException {
        if (kind == WriteBatch.REQUEST) {
            ((Request) Objects.requireNonNull(thing)).run(this);
        } else if (thing != null) {
            write(kind, Objects.requireNonNull(log), (Stored) thing);
        } else {
            change(kind, Objects.requireNonNull(log), first, second);
        }
    }

    private void write(byte kind, QueueLog log, Stored message) throws IOException {
        long position = message.position();
        if (kind == WriteBatch.REPLACE
                && !segments.index().contains(log.queue, position)
                && !deferred.contains(log, position)) {
            return;
        }
        boolean isConfirmed = kind == WriteBatch.APPEND && message.persistent();
        if (deferred.isEmpty() && segments.makeRoom(log.queue, message)) {
            append(log, message);
            if (isConfirmed) {
                durableTo(log, position);
            }
        } else {
            bytes -= deferred.add(log, message, isConfirmed);
        }
    }

    /**
     * Applies a deletion, a state change or replica progress. Deletions do not wait behind messages that a full disk
     * has deferred, because they free space.
     */
    private void change(byte kind, QueueLog log, long one, long two) {
        switch (kind) {
            case WriteBatch.DELETE -> {
                bytes += deferred.cancel(log, one, one);
                segments.delete(log.queue, one);
            }
            case WriteBatch.DELETE_RANGE -> {
                bytes += deferred.cancel(log, one, two);
                segments.deleteRange(log.queue, one, two);
            }
            case WriteBatch.DELETE_QUEUE -> {
                dropDeferred(log);
                queues.delete(log.queue);
                segments.deleteQueue(log.queue);
            }
            case WriteBatch.PROGRESS -> saveProgress(log, new Progress(one, two));
            default -> {
                segments.returned(log.queue, one, (int) two);
                deferred.returned(log, one, (int) two);
            }
        }
    }

    private void append(QueueLog log, Stored message) throws IOException {
        segments.append(log.queue, message);
        messages++;
        counters.appended(message.persistent(), message.message().body().length);
    }

    /** Notes that this round makes a queue's persistent messages durable up to a position. */
    private void durableTo(QueueLog log, long position) {
        assert position >= 0 : "queue " + log.queue + " confirms position " + position;
        if (log.durableTo < 0) {
            logs.add(log);
        }
        log.durableTo = position;
    }

    /** Returns the round's result after it has been written. */
    WriteResult done(@Nullable Commit commit) {
        long[] durableTo = new long[logs.size()];
        for (int i = 0; i < durableTo.length; i++) {
            durableTo[i] = logs.get(i).durableTo;
            logs.get(i).durableTo = -1;
        }
        assert bytes >= 0 : "the round retains " + bytes + " bytes";
        List<Long> deleted = segments.hasUnwrittenQueueDeletions() ? List.of() : queues.takeDeleted();
        return new WriteResult(commit, journal, logs, durableTo, recorded, flushed, deleted, bytes, last);
    }
}
