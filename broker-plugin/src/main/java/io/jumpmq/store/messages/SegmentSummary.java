package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Varints;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A small file beside a sealed (full) segment that lets a restart rebuild the index without reading the segment. A
 * missing or corrupt summary is rebuilt from the segment. The file has short entries for the records that affect the
 * index, then the segment's number and end offset, and a CRC-32C.
 */
public final class SegmentSummary {
    public static final String SUFFIX = ".sum";

    /** Receives each entry of a summary, in order. */
    interface Reader {
        void message(long queue, long position, long offset, int size, int bodyBytes, int deliveryCount, int bucket);

        /** Says that the message of the previous entry, which may be a damaged one, refers to a shared content. */
        void reference(long content);

        void deleted(long queue, long position);

        void rangeDeleted(long queue, long first, long last);

        void queueDeleted(long queue);

        void returned(long queue, long position, int deliveryCount);

        void damaged(DamagedMessage message, long offset, int size, int bodyBytes, int bucket);

        void table(long queue, long offset, int size);

        void progress(long queue, Progress progress);
    }

    private static final int TRAILER = Long.BYTES + Long.BYTES + Integer.BYTES;

    private SegmentSummary() {}

    public static String name(long number) {
        return Segment.name(number) + SUFFIX;
    }

    public static boolean isSummary(String name) {
        return name.endsWith(SUFFIX);
    }

    static void message(
            Varints out, long queue, long position, long offset, int size, int body, int deliveries, int bucket) {
        out.put(Records.MESSAGE).put(queue).put(position);
        out.put(offset / Records.ALIGNMENT).put(size / Records.ALIGNMENT).put(body);
        out.put(withBucket(deliveries, bucket));
    }

    /**
     * Combines a 32-bit field and a bucket into one number. The upper half holds the bucket plus one, so it is zero for
     * a message without a bucket and adds no bytes to the variable-length encoding.
     */
    private static long withBucket(int field, int bucket) {
        return Integer.toUnsignedLong(field) | (bucket + 1L) << Integer.SIZE;
    }

    private static int bucket(long field) {
        return (int) (field >>> Integer.SIZE) - 1;
    }

    /** Follows the entry of a message or a damaged message. It adds nothing if the message has its own content. */
    static void reference(Varints out, long content) {
        if (content != Records.NO_CONTENT) {
            out.put(Records.REFERENCE).put(content);
        }
    }

    static void table(Varints out, long queue, long offset, int size) {
        out.put(Records.TABLE).put(queue).put(offset / Records.ALIGNMENT).put(size / Records.ALIGNMENT);
    }

    static void progress(Varints out, long queue, Progress progress) {
        out.put(Records.PROGRESS).put(queue).put(progress.epoch()).put(progress.step());
    }

    static void deleted(Varints out, long queue, long position) {
        out.put(Records.DELETED).put(queue).put(position);
    }

    static void rangeDeleted(Varints out, long queue, long first, long last) {
        out.put(Records.RANGE_DELETED).put(queue).put(first).put(last);
    }

    static void queueDeleted(Varints out, long queue) {
        out.put(Records.QUEUE_DELETED).put(queue);
    }

    static void returned(Varints out, long queue, long position, int deliveries) {
        out.put(Records.RETURNED).put(queue).put(position).put(deliveries);
    }

    static void damaged(Varints out, DamagedMessage message, long offset, int size, int body, int bucket) {
        out.put(Records.DAMAGED).put(message.queue()).put(message.position());
        out.put(Segment.number(message.file()));
        out.put(message.offset() / Records.ALIGNMENT);
        out.put(offset / Records.ALIGNMENT).put(size / Records.ALIGNMENT).put(withBucket(body, bucket));
    }

    /** The file's content. */
    public static ByteBuffer file(byte[] steps, long number, long end) {
        ByteBuffer out = ByteBuffer.allocate(steps.length + TRAILER);
        out.put(steps).putLong(number).putLong(end);
        return out.putInt(Records.checksum(out)).flip();
    }

    /** Whether a summary is intact and describes this segment with this end. */
    static boolean isWhole(ByteBuffer in, long number, long end) {
        int length = in.limit();
        if (length < TRAILER) {
            return false;
        }
        return in.getInt(length - Integer.BYTES)
                        == Records.checksum(in.duplicate().position(length - Integer.BYTES))
                && in.getLong(length - TRAILER) == number
                && in.getLong(length - TRAILER + Long.BYTES) == end;
    }

    /** A message that a segment held when it was sealed. */
    public record Message(long queue, long position, long offset) {}

    /**
     * The messages that a segment held when it was sealed; empty if the summary is corrupt or describes another
     * segment.
     */
    public static Collection<Message> messages(ByteBuffer in, long number) {
        if (in.limit() < TRAILER || !isWhole(in, number, in.getLong(in.limit() - TRAILER + Long.BYTES))) {
            return List.of();
        }
        Map<List<Long>, Message> messages = new LinkedHashMap<>();
        read(in, new Reader() {
            @Override
            public void message(
                    long queue, long position, long offset, int size, int bodyBytes, int deliveryCount, int bucket) {
                if (queue != Records.CONTENTS) {
                    messages.put(List.of(queue, position), new Message(queue, position, offset));
                }
            }

            @Override
            public void reference(long content) {
                // A reference counts as a message.
            }

            @Override
            public void damaged(DamagedMessage message, long offset, int size, int bodyBytes, int bucket) {
                message(message.queue(), message.position(), offset, size, bodyBytes, 0, bucket);
            }

            @Override
            public void table(long queue, long offset, int size) {
                // Only messages are collected.
            }

            @Override
            public void progress(long queue, Progress progress) {
                // Only messages are collected.
            }

            @Override
            public void deleted(long queue, long position) {
                messages.remove(List.of(queue, position));
            }

            @Override
            public void rangeDeleted(long queue, long first, long last) {
                messages.values()
                        .removeIf(message ->
                                message.queue == queue && message.position >= first && message.position <= last);
            }

            @Override
            public void queueDeleted(long queue) {
                messages.values().removeIf(message -> message.queue == queue);
            }

            @Override
            public void returned(long queue, long position, int deliveryCount) {
                // A requeued message is still in the segment.
            }
        });
        return messages.values();
    }

    /** Reads the entries of a summary that {@linkplain #isWhole is intact}. */
    static void read(ByteBuffer file, Reader reader) {
        ByteBuffer in = file.duplicate().limit(file.limit() - TRAILER);
        while (in.hasRemaining()) {
            switch (in.get()) {
                case Records.MESSAGE -> readMessage(in, reader);
                case Records.REFERENCE -> reader.reference(Varints.get(in));
                case Records.DELETED -> reader.deleted(Varints.get(in), Varints.get(in));
                case Records.RANGE_DELETED -> reader.rangeDeleted(Varints.get(in), Varints.get(in), Varints.get(in));
                case Records.QUEUE_DELETED -> reader.queueDeleted(Varints.get(in));
                case Records.RETURNED -> reader.returned(Varints.get(in), Varints.get(in), (int) Varints.get(in));
                case Records.DAMAGED -> readDamaged(in, reader);
                case Records.TABLE -> reader.table(Varints.get(in), aligned(in), (int) aligned(in));
                case Records.PROGRESS ->
                    reader.progress(Varints.get(in), new Progress(Varints.get(in), Varints.get(in)));
                default -> throw new BufferUnderflowException();
            }
        }
    }

    private static void readMessage(ByteBuffer in, Reader reader) {
        long queue = Varints.get(in);
        long position = Varints.get(in);
        long offset = aligned(in);
        int size = (int) aligned(in);
        int body = (int) Varints.get(in);
        long state = Varints.get(in);
        reader.message(queue, position, offset, size, body, (int) state, bucket(state));
    }

    private static void readDamaged(ByteBuffer in, Reader reader) {
        DamagedMessage message =
                new DamagedMessage(Varints.get(in), Varints.get(in), Segment.name(Varints.get(in)), aligned(in));
        long offset = aligned(in);
        int size = (int) aligned(in);
        long body = Varints.get(in);
        reader.damaged(message, offset, size, (int) body, bucket(body));
    }

    private static long aligned(ByteBuffer in) {
        return Varints.get(in) * Records.ALIGNMENT;
    }
}
