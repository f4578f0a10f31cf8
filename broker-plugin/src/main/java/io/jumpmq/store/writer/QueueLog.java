package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.store.messages.DeliveryState;
import org.jspecify.annotations.Nullable;

/**
 * One queue's view of the node's shared message log. Each operation is added to the event loop's {@link WriteBatch},
 * which goes to the store's writing thread at the end of the turn.
 */
final class QueueLog implements ReplicaLog {
    final long queue;
    final LogListener listener;
    private final WriteBatcher outbox;
    final LogReader reader;

    /**
     * The position up to which this queue's messages will be durable once the current {@link WriteRound} is flushed; -1
     * if the round adds none. Only the writing thread uses it.
     */
    long durableTo = -1;

    /**
     * Whether this log is known to belong to a replicated queue, so that a damaged message can be restored from another
     * replica. Only the writing thread uses it.
     */
    boolean isReplica;

    QueueLog(long queue, LogListener listener, WriteBatcher outbox, LogReader reader) {
        this.queue = queue;
        this.listener = listener;
        this.outbox = outbox;
        this.reader = reader;
    }

    /** The loop that owns the queue. */
    Loop loop() {
        return outbox.loop();
    }

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        outbox.add(WriteBatch.APPEND, this, entry.stored(persistent));
        return false;
    }

    @Override
    public void delete(long position) {
        outbox.add(WriteBatch.DELETE, this, position, 0);
    }

    @Override
    public void deleteAll(long first, long last) {
        outbox.add(WriteBatch.DELETE_RANGE, this, first, last);
    }

    @Override
    public void returned(QueueEntry entry) {
        setState(entry.position(), entry.deliveryCount(), null);
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        replace(entry.stored(persistent));
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        setState(entry.position(), entry.deliveryCount(), reason);
    }

    @Override
    public void deleteQueue() {
        outbox.add(WriteBatch.DELETE_QUEUE, this, 0, 0);
    }

    @Override
    public boolean loads() {
        return true;
    }

    @Override
    public void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
        outbox.add(
                this,
                round -> round.read(
                        reader.thread(), reader.load(this, from, priorities, maxMessages, maxBytes, ticket)));
    }

    @Override
    public void load(long[] positions, int maxBytes, int ticket) {
        outbox.add(this, round -> round.read(reader.thread(), reader.load(this, positions, maxBytes, ticket)));
    }

    @Override
    public void saveTable(byte[] table) {
        outbox.add(this, round -> round.saveTable(this, table));
    }

    @Override
    public void read(long from, int maxMessages, int maxBytes, Receiver<Loaded> receiver) {
        outbox.add(
                this, round -> round.read(reader.thread(), reader.read(this, from, maxMessages, maxBytes, receiver)));
    }

    @Override
    public void whenSafe(Runnable action) {
        outbox.whenFlushed(this, action);
    }

    @Override
    public void put(Stored message) {
        outbox.add(WriteBatch.PUT, this, message);
    }

    @Override
    public void replace(Stored message) {
        outbox.add(WriteBatch.REPLACE, this, message);
    }

    @Override
    public void setState(long position, int deliveryCount, @Nullable DeathReason death) {
        outbox.add(WriteBatch.RETURNED, this, position, DeliveryState.of(deliveryCount, death));
    }

    @Override
    public void saveProgress(long epoch, long step) {
        outbox.add(WriteBatch.PROGRESS, this, epoch, step);
    }

    @Override
    public void ifDeferred(Runnable action) {
        outbox.add(this, round -> {
            if (round.hasDeferred(this)) {
                loop().submit(Runnable::run, action);
            }
        });
    }

    @Override
    public void dropDeferred() {
        outbox.add(this, round -> round.dropDeferred(this));
    }

    @Override
    public void inventory(Receiver<Inventory> receiver) {
        outbox.add(this, round -> {
            isReplica = true;
            round.read(reader.thread(), reader.inventory(this, receiver));
        });
    }

    @Override
    public void recover(QueueSettings settings, Receiver<Recovered> receiver) {
        outbox.add(this, round -> round.read(reader.thread(), reader.recover(this, settings, 0, receiver)));
    }
}
