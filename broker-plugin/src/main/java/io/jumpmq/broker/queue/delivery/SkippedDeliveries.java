package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import java.nio.ByteBuffer;

/**
 * The latest messages that an operator has skipped while a consumer had them. Such a consumer often hangs, and claims the
 * message from each new leader. Nothing must wait for it then, because the skip has already let the key go on. One state
 * record holds the positions, in 8 bytes each.
 */
record SkippedDeliveries(StateRecords records) {
    private static final int MAX_BYTES = 1_024 * Long.BYTES;

    void add(long position) {
        byte[] saved = records.get(StateSlot.SKIPPED);
        int kept = Math.min(saved.length, MAX_BYTES - Long.BYTES);
        ByteBuffer record = ByteBuffer.allocate(kept + Long.BYTES);
        records.save(
                StateSlot.SKIPPED, record.putLong(position).put(saved, 0, kept).array());
    }

    boolean has(long position) {
        ByteBuffer saved = ByteBuffer.wrap(records.get(StateSlot.SKIPPED));
        while (saved.hasRemaining()) {
            if (saved.getLong() == position) {
                return true;
            }
        }
        return false;
    }
}
