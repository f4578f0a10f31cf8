package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Stores nothing: messages live in memory alone and are called durable at once. */
public final class VolatileLog implements ReplicaLog {
    public static final VolatileLog INSTANCE = new VolatileLog();

    private VolatileLog() {}

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        return true;
    }

    @Override
    public void delete(long position) {
        // The message was never written.
    }

    @Override
    public void deleteAll(long first, long last) {
        // As above.
    }

    @Override
    public void returned(QueueEntry entry) {
        // As above.
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        // As above.
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        // As above.
    }

    @Override
    public void deleteQueue() {
        // As above.
    }

    @Override
    public boolean loads() {
        return false;
    }

    @Override
    public void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
        throw new IllegalStateException("there is nothing here to load");
    }

    @Override
    public void load(long[] positions, int maxBytes, int ticket) {
        throw new IllegalStateException("there is nothing here to load");
    }

    @Override
    public void saveTable(byte[] table) {
        // No later start could read it.
    }

    @Override
    public void saveProgress(long epoch, long step) {
        // No later start could read it.
    }

    @Override
    public void ifDeferred(Runnable action) {
        // Nothing waits for a disk.
    }

    @Override
    public void dropDeferred() {
        // Nothing waits for a disk.
    }

    @Override
    public void read(long from, int maxMessages, int maxBytes, Receiver<Loaded> receiver) {
        receiver.receive(new Loaded(0, List.of()));
    }

    @Override
    public void whenSafe(Runnable action) {
        action.run();
    }

    @Override
    public void put(Stored message) {
        throw new IllegalStateException("a node without a data directory cannot hold a replica");
    }

    @Override
    public void replace(Stored message) {
        // No position holds a message.
    }

    @Override
    public void setState(long position, int deliveryCount, @Nullable DeathReason death) {
        // As above.
    }

    @Override
    public void inventory(Receiver<Inventory> receiver) {
        receiver.receive(Inventory.empty());
    }

    @Override
    public void recover(QueueSettings settings, Receiver<Recovered> receiver) {
        receiver.receive(Recovered.NOTHING);
    }
}
