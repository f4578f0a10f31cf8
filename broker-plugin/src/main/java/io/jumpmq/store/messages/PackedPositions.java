package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.BucketedPositions;
import io.jumpmq.store.format.Varints;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Collects ascending positions with their buckets, in about three bytes each. */
final class PackedPositions {
    /** Small enough that a backlog of millions needs no large array. */
    private static final int CHUNK_BYTES = 64 << 10;

    private final List<byte[]> chunks = new ArrayList<>();
    private final Varints open = new Varints();
    private long last;

    void add(long position, int bucket) {
        open.put(position - last).put(bucket);
        last = position;
        if (open.size() >= CHUNK_BYTES) {
            chunks.add(open.take());
        }
    }

    /** Returns the collected positions. Nothing may be added afterwards. */
    BucketedPositions finish() {
        if (open.size() > 0) {
            chunks.add(open.take());
        }
        return chunks.isEmpty() ? BucketedPositions.NONE : this::visit;
    }

    private void visit(BucketedPositions.Visitor visitor) {
        long position = 0;
        for (byte[] chunk : chunks) {
            for (ByteBuffer in = ByteBuffer.wrap(chunk); in.hasRemaining(); ) {
                position += Varints.get(in);
                visitor.visit(position, (int) Varints.get(in));
            }
        }
    }
}
