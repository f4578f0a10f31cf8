package io.jumpmq.store;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.QueueEntry;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Batches what the queues of one loop want of the log during a turn. Belongs to the loop. */
final class Outbox {
    private final Loop loop;
    private final Consumer<Work> handOver;
    private final Runnable atTurnEnd = this::handOver;
    private @Nullable Work work;

    /** Turns are much like the one before: with few messages each, an array for many would cost more than they do. */
    private int expected = 1;

    Outbox(Loop loop, Consumer<Work> handOver) {
        this.loop = loop;
        this.handOver = handOver;
    }

    Loop loop() {
        return loop;
    }

    void append(QueueLog log, QueueEntry entry, boolean persistent) {
        byte kind = persistent ? Work.APPEND_PERSISTENT : Work.APPEND;
        open().add(kind, log, entry.message(), entry.position(), entry.expiresAtMillis());
    }

    void annotated(QueueLog log, QueueEntry entry, boolean persistent) {
        byte kind = persistent ? Work.ANNOTATED_PERSISTENT : Work.ANNOTATED;
        Work.Annotated annotated = new Work.Annotated(entry.message(), entry.expiresAtMillis());
        open().add(kind, log, annotated, entry.position(), Fate.of(entry.deliveryCount(), null));
    }

    void add(byte kind, QueueLog log, long one, long two) {
        open().add(kind, log, null, one, two);
    }

    void load(QueueLog log, Work.Load load) {
        open().add(Work.LOAD, log, load, 0, 0);
    }

    private Work open() {
        Work current = work;
        if (current == null) {
            current = new Work(expected);
            work = current;
            loop.atTurnEnd(atTurnEnd);
        }
        return current;
    }

    private void handOver() {
        Work done = work;
        work = null;
        if (done != null) {
            expected = done.size;
            handOver.accept(done);
        }
    }
}
