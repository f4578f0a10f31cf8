package io.jumpmq.store.messages;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Commit;
import io.jumpmq.store.messages.MessageSegments.Slot;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;

/** A message log whose segments take seven messages each. A test decides whether the disk has space for more. */
final class SmallLog implements MessageSegments.Supply {
    static final int SEGMENT = 8 << 10;
    static final int PER_SEGMENT = 7;
    static final int RECORD = 1_024;
    static final long QUEUE = 1;
    static final long SECRET = 77;

    final SimulatedDisk disk;
    final MessageSegments log;
    long spareBytes = UNLIMITED;
    boolean isFileReady = true;

    SmallLog() throws IOException {
        this(new SimulatedDisk(), SEGMENT);
    }

    SmallLog(SimulatedDisk disk, int segmentBytes) throws IOException {
        this.disk = disk;
        SegmentRecovery found = SegmentRecovery.read(disk, this, segmentBytes, DamageHandler.REFUSED);
        log = found.log();
        log.begin(found, () -> SECRET);
    }

    /** The log after a power loss. */
    SmallLog restart() throws IOException {
        return new SmallLog(disk.flushed(), SEGMENT);
    }

    /** A message whose record takes {@link #RECORD} bytes. */
    static Stored stored(long position, boolean isPersistent, int bucket) {
        int empty = Records.messageSize(stored(position, isPersistent, bucket, 0), 0);
        return stored(position, isPersistent, bucket, RECORD - empty);
    }

    private static Stored stored(long position, boolean isPersistent, int bucket, int bodyBytes) {
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[bodyBytes]);
        return new Stored(position, message, Long.MAX_VALUE, 0, null, isPersistent, false, null, bucket);
    }

    /** Appends persistent messages from the first position up to, but without, the end. */
    void append(long first, long end) throws IOException {
        for (long position = first; position < end; position++) {
            log.append(QUEUE, stored(position, true, Stored.NO_BUCKET));
        }
    }

    void flush() throws IOException {
        Commit commit = log.write();
        if (commit != null) {
            commit.flush();
            log.flushed(commit);
        }
    }

    void writeSummaries() throws IOException {
        for (Segment sealed = log.segments().nextSealed();
                sealed != null;
                sealed = log.segments().nextSealed()) {
            log.writeSummary(sealed);
        }
    }

    Slot slot(long position) {
        return Objects.requireNonNull(log.index().find(QUEUE, position));
    }

    static List<Long> positions(MessageSegments log) {
        return log.findAll(QUEUE, 0, Integer.MAX_VALUE, Integer.MAX_VALUE).stream()
                .map(Slot::position)
                .toList();
    }

    /** Flips a bit in a message's body, in this log's disk or a copy of it. */
    void damage(SimulatedDisk on, long position) throws IOException {
        Slot slot = slot(position);
        flip(on, slot.segment().file.name(), slot.offset() + RECORD / 2);
    }

    static void flip(SimulatedDisk disk, String name, long offset) throws IOException {
        try (Disk.File file = disk.open(name)) {
            file.write(ByteBuffer.wrap(new byte[] {(byte) (disk.read(name).get((int) offset) ^ 1)}), offset);
            file.flush();
        }
    }

    @Override
    public Disk.File take(long number, long size) throws IOException {
        return disk.create(Segment.name(number), size, Segment.head(number));
    }

    @Override
    public boolean isReady(long size) {
        return isFileReady;
    }

    @Override
    public long spareBytes() {
        return spareBytes;
    }

    @Override
    public void giveBack(String name, long size) throws IOException {
        disk.delete(name);
    }
}
