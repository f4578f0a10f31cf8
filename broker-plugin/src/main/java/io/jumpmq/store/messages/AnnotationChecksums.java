package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.messages.MessageSegments.Slot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * Restores the {@linkplain Inventory#checksums checksums} of annotated messages at a start, because only the index holds
 * them. It reads no bodies, and so cannot verify the records. That is safe: a corrupt record is still found, and
 * repaired from another replica, when its message is read.
 */
final class AnnotationChecksums {
    private AnnotationChecksums() {}

    /** Skips the queues without {@link ReplicaProgress}, which have had no other replica to compare with. */
    static void restore(MessageIndex index) {
        for (long queue : index.progress().all().keySet()) {
            index.of(queue).setChecksums(position -> read(Objects.requireNonNull(index.find(queue, position))));
        }
    }

    private static long read(Slot slot) {
        if (slot.isQuarantined()) {
            return Inventory.NO_CHECKSUM;
        }
        ByteBuffer in = ByteBuffer.allocate(slot.size() - slot.bodyBytes());
        try {
            slot.segment().file.read(in, slot.offset());
        } catch (IOException e) {
            return Inventory.NO_CHECKSUM; // The next comparison treats the message as different.
        }
        int payloadBytes = in.getInt(0);
        return Records.padded(Records.ENVELOPE + payloadBytes) == slot.size()
                ? Records.headChecksum(in, Records.ENVELOPE, payloadBytes - slot.bodyBytes())
                : Inventory.NO_CHECKSUM;
    }
}
