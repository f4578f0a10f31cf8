package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Extends the TTL of a queue's messages while its consumers work off the backlog that a {@link KeyWait} has left. A wait delays no
 * message by more than its own length, neither one that it has held nor one that arrives behind those. So that length is the
 * extension. It ends when the queue is empty. It also shrinks with time, because a queue that is overloaded never becomes empty.
 */
public final class TtlExtension {
    /** The extension is gone after this many times its length. Consumers with 5 % of spare capacity catch up in that time. */
    private static final int SHRINKING_FACTOR = 20;

    /** A shorter wait is not worth a record in the log, since a failover delays messages for longer. */
    private static final long MIN_STORED_MILLIS = 1_000;

    private static final long NONE = QueueEntry.NEVER;

    private final StateRecords states;

    /** Since when the gate has held messages without a break, less the extension that was left at that time. */
    private long heldSinceMillis = NONE;

    /** When the extension has shrunk to nothing. */
    private long endMillis = NONE;

    TtlExtension(StateRecords states) {
        this.states = states;
    }

    /** When a message expires whose own TTL ends at this time. A lower bound for the one gives a lower bound for the other. */
    public long applyTo(long expiresAtMillis) {
        if (endMillis == NONE || expiresAtMillis >= endMillis) {
            return expiresAtMillis;
        }
        return expiresAtMillis + (endMillis / SHRINKING_FACTOR - expiresAtMillis / SHRINKING_FACTOR);
    }

    /** Notes that the gate holds a message. */
    void held(long nowMillis) {
        if (heldSinceMillis == NONE) {
            heldSinceMillis = nowMillis - (applyTo(nowMillis) - nowMillis);
        }
    }

    /**
     * Whether the gate has held messages only since the queue's last client left. The wait has then kept no message from anyone,
     * and the TTL may serve as a delay.
     */
    public boolean hasDelayedNoClient(long lastServedMillis) {
        return heldSinceMillis != NONE && lastServedMillis < heldSinceMillis;
    }

    /**
     * Notes that the gate has released messages.
     *
     * @param lastServedMillis when clients last consumed the queue
     * @param isStillClosed whether the gate may hold other messages
     */
    public void released(long lastServedMillis, boolean isStillClosed, long nowMillis) {
        if (heldSinceMillis != NONE && !hasDelayedNoClient(lastServedMillis)) {
            endMillis = nowMillis + SHRINKING_FACTOR * (nowMillis - heldSinceMillis);
        }
        heldSinceMillis = isStillClosed ? heldSinceMillis : NONE;
    }

    /** Notes that the queue has neither ready nor unsettled messages. A backlog in a consumer's buffer could still return. */
    public void caughtUp(long nowMillis) {
        if (heldSinceMillis != NONE || endMillis != NONE) {
            heldSinceMillis = NONE;
            endMillis = NONE;
            save(nowMillis);
        }
    }

    /** Stores both times for the next leader, in 8 bytes each, if they have changed. Call it regularly during a wait. */
    public void save(long nowMillis) {
        byte[] stored = states.get(StateSlot.TTL_EXTENSION);
        if (Math.max(nowMillis - Math.min(nowMillis, heldSinceMillis), applyTo(nowMillis) - nowMillis)
                >= MIN_STORED_MILLIS) {
            byte[] current = ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(heldSinceMillis)
                    .putLong(endMillis)
                    .array();
            if (!Arrays.equals(stored, current)) {
                states.save(StateSlot.TTL_EXTENSION, current);
            }
        } else if (stored.length > 0) {
            states.clear(StateSlot.TTL_EXTENSION);
        }
    }

    /** Restores what an earlier leader has stored. Its wait may have ended since. */
    void restore(boolean isClosed, boolean keepsTtl, long nowMillis) {
        ByteBuffer stored = ByteBuffer.wrap(states.get(StateSlot.TTL_EXTENSION));
        if (stored.hasRemaining()) {
            heldSinceMillis = stored.getLong();
            endMillis = stored.getLong();
        }
        if (!isClosed) {
            released(keepsTtl ? Long.MIN_VALUE : nowMillis, false, nowMillis);
        }
    }
}
