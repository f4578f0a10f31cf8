package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.QueueEntry;
import io.jumpmq.store.messages.DeliveryState;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Batches what the queues of one loop want of the log during a turn. Belongs to the loop. */
final class WriteBatcher {
    private final Loop loop;
    private final Consumer<WriteBatch> handOver;
    private final Runnable atTurnEnd = this::handOver;
    private @Nullable WriteBatch work;

    /** Turns are much like the one before: with few messages each, an array for many would cost more than they do. */
    private int expected = 1;

    WriteBatcher(Loop loop, Consumer<WriteBatch> handOver) {
        this.loop = loop;
        this.handOver = handOver;
    }

    Loop loop() {
        return loop;
    }

    void append(QueueLog log, QueueEntry entry, boolean persistent) {
        byte kind = persistent ? WriteBatch.APPEND_PERSISTENT : WriteBatch.APPEND;
        open().add(kind, log, entry.message(), entry.position(), entry.expiresAtMillis());
    }

    void annotated(QueueLog log, QueueEntry entry, boolean persistent) {
        byte kind = persistent ? WriteBatch.ANNOTATED_PERSISTENT : WriteBatch.ANNOTATED;
        WriteBatch.Annotated annotated = new WriteBatch.Annotated(entry.message(), entry.expiresAtMillis());
        open().add(kind, log, annotated, entry.position(), DeliveryState.of(entry.deliveryCount(), null));
    }

    void add(byte kind, QueueLog log, long one, long two) {
        open().add(kind, log, null, one, two);
    }

    void load(QueueLog log, WriteBatch.Load load) {
        open().add(WriteBatch.LOAD, log, load, 0, 0);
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
