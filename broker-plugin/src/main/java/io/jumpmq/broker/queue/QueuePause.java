package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.metrics.QueueEvent;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An operator's pause of a whole queue. While it lasts, the queue gives no message to a consumer, a get or its
 * retirement, and does not expire. The pause is one state record, which is deleted when the pause ends.
 */
final class QueuePause {
    private final StateRecords records;
    private final DeliveryControl control;
    private final Lease lease;
    private final Consumer<QueueEvent> events;
    private volatile @Nullable PausePeriod period;

    QueuePause(StateRecords records, DeliveryControl control, Lease lease, Consumer<QueueEvent> events) {
        this.events = events;
        this.records = records;
        this.control = control;
        this.lease = lease;
    }

    /** Null unless the queue is paused. Any thread may call it. */
    @Nullable PausePeriod period() {
        return period;
    }

    /** Pauses the queue. A queue that is already paused only gets the new end. */
    void begin(long untilMillis, long nowMillis) {
        PausePeriod old = period;
        PausePeriod next = new PausePeriod(old == null ? nowMillis : old.sinceMillis(), untilMillis);
        if (!next.equals(old)) {
            ByteBuffer record = ByteBuffer.allocate(2 * Long.BYTES);
            records.save(
                    StateSlot.QUEUE_PAUSE,
                    record.putLong(next.sinceMillis()).putLong(untilMillis).array());
            apply(next, nowMillis);
        }
    }

    void end(long nowMillis) {
        if (period != null) {
            records.clear(StateSlot.QUEUE_PAUSE);
            apply(null, nowMillis);
        }
    }

    /** Applies the pause that the log had when the queue started, if any. */
    void restore(long nowMillis) {
        ByteBuffer record = ByteBuffer.wrap(records.get(StateSlot.QUEUE_PAUSE));
        if (record.hasRemaining()) {
            apply(new PausePeriod(record.getLong(), record.getLong()), nowMillis);
        }
    }

    /** Moves an inherited pause after a step of the system clock. Its record stays as it is. */
    void followClock(long stepMillis) {
        PausePeriod current = period;
        if (current != null && records.isInherited(StateSlot.QUEUE_PAUSE)) {
            period = current.shifted(-stepMillis);
        }
    }

    private void apply(@Nullable PausePeriod next, long nowMillis) {
        if ((period == null) != (next == null)) {
            events.accept(new QueueEvent.Paused(next == null));
        }
        period = next;
        control.setPaused(DeliveryControl.Pause.OPERATOR, next != null);
        lease.renew(nowMillis);
    }

    /** Ends the pause if its duration has passed. */
    void tick(long nowMillis) {
        if (untilMillis() <= nowMillis) {
            end(nowMillis);
        }
    }

    /** When the pause ends by itself; {@link QueueEntry#NEVER} if it does not, or if there is none. */
    long untilMillis() {
        PausePeriod current = period;
        return current == null ? QueueEntry.NEVER : current.untilMillis();
    }

    /** Forgets the pause without changing the log, because the queue is deleted or stops on this node. */
    void close() {
        period = null;
    }
}
