package io.jumpmq.broker.queue.dedup;

import java.nio.ByteBuffer;
import java.util.function.ObjLongConsumer;

/**
 * The format in which {@link IdLog} stores a group of deduplication ids: the time of the page, then the two halves and
 * the acceptance time of each id. All fields have eight bytes.
 */
final class IdPage {
    private static final int ID_BYTES = 3 * Long.BYTES;

    private IdPage() {}

    /** Encodes the ids between two sequence numbers, except those that have already left the set. */
    static byte[] encode(long millis, IdSet ids, long from, long to) {
        long first = Math.max(from, ids.first());
        ByteBuffer page = ByteBuffer.allocate(Long.BYTES + (int) (to - first) * ID_BYTES);
        page.putLong(millis);
        for (long sequence = first; sequence < to; sequence++) {
            MessageId id = ids.id(sequence);
            page.putLong(id.high()).putLong(id.low()).putLong(ids.millis(sequence));
        }
        return page.array();
    }

    /** Visits each id with its time, and returns the page's time. */
    static long decode(byte[] encoded, ObjLongConsumer<MessageId> visitor) {
        ByteBuffer page = ByteBuffer.wrap(encoded);
        long millis = page.getLong();
        while (page.hasRemaining()) {
            visitor.accept(new MessageId(page.getLong(), page.getLong()), page.getLong());
        }
        return millis;
    }
}
