package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.Incarnation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Receives the batches of a {@link BatchWriter}. Rejects one that is out of sequence, is meant for another incarnation,
 * or has a wrong checksum.
 */
public final class BatchReader {
    private final Fragments fragments = new Fragments(Integer.MAX_VALUE);
    private final Incarnation self;
    private final boolean hasChecksums;
    private long lastSequence;

    /** A reader for batches without checksums. */
    public BatchReader(Incarnation self) {
        this(self, false);
    }

    public BatchReader(Incarnation self, boolean hasChecksums) {
        this.hasChecksums = hasChecksums;
        this.self = self;
    }

    /** The records of the batch that this fragment completes; empty if more fragments follow. */
    public ByteBuf receive(ByteBuf fragment) {
        ByteBuf batch = fragments.receive(fragment);
        if (batch == null) {
            return Unpooled.EMPTY_BUFFER;
        }
        long sequence = batch.readLong();
        long incarnation = batch.readLong();
        if (incarnation != self.number()) {
            throw new IllegalStateException("batch meant for incarnation " + incarnation + ", but this is " + self);
        }
        if (sequence != ++lastSequence) {
            throw new IllegalStateException("expected batch " + lastSequence + ", got " + sequence);
        }
        if (!hasChecksums) {
            return batch;
        }
        ByteBuf records = batch.readSlice(batch.readableBytes() - Integer.BYTES);
        Wire.require(batch.readInt() == BatchWriter.checksum(records, 0, records.readableBytes()), "wrong checksum");
        return records;
    }
}
