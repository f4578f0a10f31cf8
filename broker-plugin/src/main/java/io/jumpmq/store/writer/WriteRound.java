package io.jumpmq.store.writer;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.metrics.StoreCounters;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.store.writer.DeferredMessages.Barrier;
import io.jumpmq.store.writer.DeferredMessages.Deferred;
import io.jumpmq.store.writer.DeferredMessages.Reached;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** One round of writing: what loops want of the log goes to the segments, or is deferred. For the writing thread. */
final class WriteRound {
    private final MessageSegments segments;
    private final DeferredMessages deferred;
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

    WriteRound(MessageSegments segments, DeferredMessages deferred, OpenQueues queues, StoreCounters counters) {
        this.segments = segments;
        this.deferred = deferred;
        this.queues = queues;
        this.counters = counters;
    }

    /** About how much memory it keeps from being freed. */
    long bytes() {
        return bytes;
    }

    /** Whether a confirm, a change of the catalog, a replica or a read waits for it. */
    boolean isAwaited() {
        return journal || !logs.isEmpty() || !flushed.isEmpty() || !loads.isEmpty();
    }

    /** How many messages and requests it serves. */
    int operations() {
        return messages + recorded.size() + flushed.size() + loads.size();
    }

    /** Whether somebody is to be told when it is written. */
    boolean hasResult() {
        return journal || last || bytes > 0 || !logs.isEmpty() || !flushed.isEmpty();
    }

    /** Each starts a read, and must run after the round is written. */
    List<Runnable> loads() {
        return loads;
    }

    /** The store stops with it. */
    void stop() {
        last = true;
    }

    /** The catalog's journal has been written to. */
    void catalogWritten(Runnable action) {
        journal = true;
        recorded.add(action);
    }

    /** Runs an action once this round and the catalog's journal are flushed, which is done at once under any setting. */
    void afterFlush(Runnable action) {
        flushed.add(action);
    }

    /** As {@link #afterFlush}, for all that was asked for so far: also what waits for room. */
    void whenFlushed(Runnable action) throws IOException {
        if (deferred.isEmpty() && segments.appendNotes()) {
            afterFlush(action);
        } else {
            deferred.add(new Barrier(action));
        }
    }

    /** Has a reading thread run a task once this round is written. */
    void read(Executor thread, Runnable task) {
        loads.add(() -> thread.execute(task));
    }

    /** Ignores the table of a deleted queue, which nothing would delete again. */
    void saveTable(QueueLog log, byte[] table) {
        if (queues.log(log.queue) == log) {
            segments.saveTable(log.queue, table);
        }
    }

    /** Progress must not reach the disk before the messages that it vouches for. */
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

    /** Takes up again what waited for room, as long as there is some and the round is smaller than this. */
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

    void take(WriteBatch work) throws IOException {
        bytes += work.bytes;
        for (int i = 0; i < work.size; i++) {
            Object thing = work.things[i];
            QueueLog log = work.logs[i];
            if (log == null) {
                ((Request) Objects.requireNonNull(thing)).run(this);
            } else if (thing != null) {
                write(work.kinds[i], log, (Stored) thing);
            } else {
                change(work.kinds[i], log, work.first[i], work.second[i]);
            }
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

    /** Deletions overtake deferred messages, because they are what makes room on a full disk. */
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
                bytes += deferred.cancelAll(log);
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

    /** With this round, everything persistent of a queue up to a position is durable. */
    private void durableTo(QueueLog log, long position) {
        if (log.durableTo < 0) {
            logs.add(log);
        }
        log.durableTo = position;
    }

    /** What it has brought, now that it is written. */
    WriteResult done(@Nullable Commit commit) {
        long[] durableTo = new long[logs.size()];
        for (int i = 0; i < durableTo.length; i++) {
            durableTo[i] = logs.get(i).durableTo;
            logs.get(i).durableTo = -1;
        }
        return new WriteResult(commit, journal, logs, durableTo, recorded, flushed, queues.takeDeleted(), bytes, last);
    }
}
