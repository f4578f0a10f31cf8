package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Loop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Sends records over a lane in batches. A batch is sent at the {@linkplain Loop#atRoundEnd end of a round}: when the
 * event loop has no more input, or has polled its sockets a few times. Each batch carries its sequence number and the
 * receiver's incarnation. A large one is sent in fragments.
 */
public class BatchWriter {
    /** A batch's header: its sequence number and the receiver's incarnation. */
    static final int HEADER_BYTES = 2 * Long.BYTES;

    private static final int BATCH_BYTES = 64 << 10;
    private static final int FIRST_BYTES = 1 << 10;

    private final Loop loop;
    private final boolean hasChecksums;
    private final Runnable last;
    private final Runnable roundEnd = this::onRoundEnd;
    private @Nullable Lane lane;
    private @Nullable ByteBuf batch;
    private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>();

    /**
     * The number of records that were begun and not ended. An OutOfMemoryError leaves one unfinished, and the lane must
     * then close, because the receiver would read later bytes as the rest of that record.
     */
    private int unfinished;

    private boolean isDue;
    private boolean isClosed;
    private long batches;

    /** The initial buffer size of the next batch, estimated from the last ones, because growing a buffer copies it. */
    private int expectedBytes;

    /** A writer of batches without checksums. */
    public BatchWriter(Loop loop, Runnable last) {
        this(loop, false, last);
    }

    /**
     * Creates a writer whose records wait until there is a {@linkplain #open lane}.
     *
     * @param hasChecksums whether each batch ends with a CRC-32C of its records
     * @param last runs just before the waiting records are sent, so that the caller can add any that it has held back
     */
    public BatchWriter(Loop loop, boolean hasChecksums, Runnable last) {
        this.hasChecksums = hasChecksums;
        this.loop = loop;
        this.last = last;
    }

    public void open(Lane to) {
        lane = to;
        send();
    }

    /** Begins a record: write its fields to the buffer, then call {@link #end}. */
    public ByteBuf begin() {
        if (!isClosed) {
            wake();
        }
        return beginDeferred();
    }

    /** As {@link #begin}, but the record is not sent until its batch is full or {@link #wake} is called. */
    public ByteBuf beginDeferred() {
        unfinished++;
        if (isClosed) {
            return Unpooled.buffer(); // The record is discarded.
        }
        ByteBuf buffer = batch;
        if (buffer == null) {
            buffer = ByteBufAllocator.DEFAULT.buffer(expectedBytes + FIRST_BYTES);
            buffer.writeZero(Fragments.HEADER_BYTES + HEADER_BYTES);
            batch = buffer;
        }
        return buffer;
    }

    /** Ends the record that was begun last. */
    public void end() {
        unfinished--;
        if (batch != null && batch.readableBytes() >= BATCH_BYTES) {
            wake();
            seal();
        }
    }

    /** Sends an optional {@linkplain Lane#extend extension}, ahead of the records that wait. */
    public void extend(int extension, ByteBuf content) {
        if (lane == null) {
            content.release();
        } else {
            lane.extend(extension, content);
        }
    }

    /** Schedules the sending of the waiting records for the {@linkplain Loop#atRoundEnd end of the loop's round}. */
    public void wake() {
        if (!isDue) {
            isDue = true;
            loop.atRoundEnd(roundEnd);
        }
    }

    private void onRoundEnd() {
        last.run();
        isDue = false;
        send();
    }

    private void send() {
        seal();
        goOn();
    }

    private void seal() {
        ByteBuf buffer = batch;
        Lane to = lane;
        if (to != null && unfinished > 0) {
            close();
            loop.atTurnEnd(() -> to.close("out of memory while encoding a message"));
            return;
        }
        if (to == null || buffer == null) {
            return;
        }
        batch = null;
        expectedBytes = Math.min(BATCH_BYTES, Math.max(buffer.readableBytes(), expectedBytes / 2));
        buffer.setLong(Fragments.HEADER_BYTES, ++batches);
        buffer.setLong(Fragments.HEADER_BYTES + Long.BYTES, to.peer().number());
        if (hasChecksums) {
            int start = Fragments.HEADER_BYTES + HEADER_BYTES;
            buffer.writeInt(checksum(buffer, start, buffer.writerIndex() - start));
        }
        waiting.add(buffer);
    }

    static int checksum(ByteBuf buffer, int start, int length) {
        CRC32C crc = new CRC32C();
        for (ByteBuffer part : buffer.nioBuffers(start, length)) {
            crc.update(part);
        }
        return (int) crc.getValue();
    }

    /** Sends the waiting batches while the lane is writable. */
    public void goOn() {
        while (lane != null && !waiting.isEmpty() && lane.isWritable()) {
            if (Fragments.sendNext(lane, waiting.element())) {
                waiting.remove();
            }
        }
    }

    /** Drops the records that have not been sent. */
    public void close() {
        isClosed = true;
        lane = null;
        waiting.forEach(ByteBuf::release);
        waiting.clear();
        if (batch != null) {
            batch.release();
            batch = null;
        }
    }
}
