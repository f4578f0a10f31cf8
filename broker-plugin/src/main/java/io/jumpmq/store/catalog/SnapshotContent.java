package io.jumpmq.store.catalog;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/**
 * The content of a snapshot file. It is encoded in small parts, once to learn its size and once to write it, because a
 * node whose catalog fills most of the heap has no memory for a whole copy.
 */
final class SnapshotContent {
    private static final int PART_BYTES = 256 << 10;

    private final List<Change> catalog;
    private final List<Long> deletedQueues;
    private final Runnable progress;
    private final long size;

    /** @param progress runs after each record is encoded */
    SnapshotContent(List<Change> catalog, Set<Long> deletedQueues, Runnable progress) {
        this.catalog = catalog;
        this.deletedQueues = List.copyOf(deletedQueues);
        this.progress = progress;
        long bytes = Segment.HEAD_BYTES;
        for (int i = 0; i < records(); i++) {
            bytes += Records.bytes(List.of(payload(i)));
        }
        this.size = bytes;
    }

    long size() {
        return size;
    }

    private int records() {
        return catalog.size() + deletedQueues.size();
    }

    private byte[] payload(int index) {
        progress.run();
        return index < catalog.size()
                ? Records.payload(Records.CHANGE, ChangeCodec.encode(catalog.get(index)))
                : Records.payload(Records.QUEUE_DELETED, deletedQueues.get(index - catalog.size()));
    }

    /** The file of a generation, from its header on. */
    Iterator<ByteBuffer> parts(long generation) {
        return new Iterator<>() {
            private int next;
            private long offset;

            @Override
            public boolean hasNext() {
                return offset == 0 || next < records();
            }

            @Override
            public ByteBuffer next() {
                List<byte[]> payloads = new ArrayList<>();
                for (long bytes = 0; bytes < PART_BYTES && next < records(); next++) {
                    byte[] payload = payload(next);
                    payloads.add(payload);
                    bytes += payload.length;
                }
                ByteBuffer part = offset == 0
                        ? Segment.content(generation, payloads)
                        : Records.encode(payloads, generation, offset);
                offset += part.remaining();
                return part;
            }
        };
    }
}
