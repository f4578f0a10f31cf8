package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Collects the log operations of one loop's queues during a turn. Only that loop uses it. */
final class WriteBatcher {
    private final Loop loop;
    private final Consumer<WriteBatch> handOver;
    private final Runnable atTurnEnd = this::handOver;
    private @Nullable WriteBatch work;

    /**
     * The initial capacity of the next batch, which is the size of the last one. A fixed large capacity would be wasted
     * on turns with few messages.
     */
    private int expected = 1;

    WriteBatcher(Loop loop, Consumer<WriteBatch> handOver) {
        this.loop = loop;
        this.handOver = handOver;
    }

    Loop loop() {
        return loop;
    }

    void add(byte kind, QueueLog log, Stored message) {
        open().add(kind, log, message, 0, 0);
    }

    void add(byte kind, QueueLog log, long one, long two) {
        open().add(kind, log, null, one, two);
    }

    /** Adds a request that must follow the earlier operations of one queue, or of all the loop's queues if that is null. */
    void add(@Nullable QueueLog log, WriteRound.Request request) {
        open().add(WriteBatch.REQUEST, log, request, 0, 0);
    }

    /** Runs an action on the loop once the earlier operations of one queue are flushed, or of all if that is null. */
    void whenFlushed(@Nullable QueueLog log, Runnable action) {
        add(log, round -> round.whenFlushed(() -> loop.submit(Runnable::run, action)));
    }

    private WriteBatch open() {
        WriteBatch current = work;
        if (current == null) {
            current = new WriteBatch(expected);
            work = current;
            loop.atTurnEnd(atTurnEnd);
        }
        return current;
    }

    private void handOver() {
        WriteBatch done = work;
        work = null;
        if (done != null) {
            expected = done.size;
            handOver.accept(done);
        }
    }
}
