package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.DeathReason;
import io.jumpmq.broker.queue.Inventory;
import io.jumpmq.broker.queue.LogListener;
import io.jumpmq.broker.queue.LogListener.Recovered;
import io.jumpmq.broker.queue.LogListener.Stored;
import io.jumpmq.broker.queue.Priorities;
import io.jumpmq.broker.queue.QueueEntry;
import io.jumpmq.broker.queue.QueueSettings;
import io.jumpmq.broker.queue.ReplicaLog;
import io.jumpmq.store.messages.DeliveryState;
import org.jspecify.annotations.Nullable;

/** One queue's part of the log: notes what is to be done; it is handed over when the loop's turn ends. */
final class QueueLog implements ReplicaLog {
    final long queue;
    final LogListener listener;
    private final WriteBatcher outbox;

    /** Up to which position this queue is durable when what is being written is; -1: no change. For the writing thread. */
    long durableTo = -1;

    QueueLog(long queue, LogListener listener, WriteBatcher outbox) {
        this.queue = queue;
        this.listener = listener;
        this.outbox = outbox;
    }

    /** Its queue's. */
    Loop loop() {
        return outbox.loop();
    }

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        outbox.append(this, entry, persistent);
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
        outbox.add(WriteBatch.RETURNED, this, entry.position(), DeliveryState.of(entry.deliveryCount(), null));
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        outbox.annotated(this, entry, persistent);
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        outbox.add(WriteBatch.RETURNED, this, entry.position(), DeliveryState.of(entry.deliveryCount(), reason));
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
        outbox.load(this, new WriteBatch.Load(from, priorities, maxMessages, maxBytes, ticket));
    }

    @Override
    public void put(Stored message) {
        throw new UnsupportedOperationException("store format 2 holds no replicas");
    }

    @Override
    public void replace(Stored message) {
        throw new UnsupportedOperationException("store format 2 holds no replicas");
    }

    @Override
    public void setState(long position, int deliveryCount, @Nullable DeathReason death) {
        throw new UnsupportedOperationException("store format 2 holds no replicas");
    }

    @Override
    public void inventory(Receiver<Inventory> receiver) {
        throw new UnsupportedOperationException("store format 2 holds no replicas");
    }

    @Override
    public void recover(QueueSettings settings, Receiver<Recovered> receiver) {
        throw new UnsupportedOperationException("store format 2 holds no replicas");
    }
}
