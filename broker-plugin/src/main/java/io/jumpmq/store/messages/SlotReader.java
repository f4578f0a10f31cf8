package io.jumpmq.store.messages;

import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.messages.MessageSegments.Slot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads stored messages. Messages that are close together are fetched with one disk read; if that fails, each is read
 * separately. Not thread-safe.
 */
public final class SlotReader {
    /** The largest gap between two messages that is read too, to avoid a second read. */
    private static final int GAP = 32 << 10;

    /**
     * The size up to which reads are combined. It fits the CPU cache, where the records are then checked and copied.
     */
    private static final int WINDOW = 256 << 10;

    /** A buffer that has grown beyond this for a large message is not kept. */
    private static final int MAX_KEPT_BYTES = 2 << 20;

    private final Records records = new Records();
    private final Map<Integer, MessageFormat> formats;
    // Allocated lazily, because most brokers never read a message back.
    private ByteBuffer window = ByteBuffer.allocate(0);

    /**
     * Creates a reader for messages in these formats, and for the records that hold a queue's internal state. Other
     * messages count as unreadable.
     */
    public SlotReader(List<MessageFormat> formats) {
        this.formats = Stream.concat(formats.stream(), Stream.of(StateFormat.INSTANCE))
                .collect(Collectors.toUnmodifiableMap(MessageFormat::number, format -> format));
    }

    /** The messages that were read, and the slots that were unreadable. */
    public record Read(List<Stored> messages, List<Slot> damaged) {}

    /** Reads the messages in these slots. */
    public Read read(List<Slot> slots) {
        Read read = new Read(new ArrayList<>(slots.size()), new ArrayList<>());
        int from = 0;
        while (from < slots.size()) {
            if (slots.get(from).isQuarantined()) {
                read.damaged.add(slots.get(from++));
            } else {
                int to = together(slots, from);
                read(slots.subList(from, to), read);
                from = to;
            }
        }
        return read;
    }

    /** The end of the run of slots that one disk read covers. */
    private static int together(List<Slot> slots, int from) {
        Slot first = slots.get(from);
        long end = first.offset() + first.size();
        int to = from + 1;
        while (to < slots.size()) {
            Slot next = slots.get(to);
            long nextEnd = next.offset() + next.size();
            boolean near = !next.isQuarantined()
                    && next.segment() == first.segment()
                    && next.offset() >= end
                    && next.offset() - end <= GAP
                    && nextEnd - first.offset() <= WINDOW;
            if (!near) {
                break;
            }
            end = nextEnd;
            to++;
        }
        return to;
    }

    private void read(List<Slot> run, Read read) {
        Slot first = run.get(0);
        Slot last = run.get(run.size() - 1);
        int length = (int) (last.offset() + last.size() - first.offset());
        if (window.capacity() < length) {
            window = ByteBuffer.allocateDirect(length <= WINDOW ? WINDOW : Math.max(MAX_KEPT_BYTES, length));
        }
        window.clear().limit(length);
        try {
            first.segment().file.read(window, first.offset());
        } catch (IOException e) {
            if (run.size() == 1) {
                read.damaged.add(first);
            } else {
                run.forEach(slot -> read(List.of(slot), read));
            }
            return;
        }
        window.flip();
        for (Slot slot : run) {
            int at = (int) (slot.offset() - first.offset());
            int payload = records.payloadLength(
                    window, at, slot.size(), slot.segment().salt(), slot.offset());
            MessageFormat format = payload < 0 ? null : formats.get(Records.format(window, at + Records.ENVELOPE));
            if (format == null) {
                read.damaged.add(slot);
                continue;
            }
            ByteBuffer in = window.slice(at + Records.ENVELOPE, payload);
            read.messages.add(new Stored(
                    slot.position(),
                    Records.message(in, format),
                    in.getLong(18),
                    DeliveryState.count(slot.fate()),
                    DeliveryState.reason(slot.fate()),
                    (in.get(1) & Records.PERSISTENT) != 0,
                    DeliveryState.isAnnotated(slot.fate()),
                    Records.stamp(in, 0),
                    Records.bucket(in, 0)));
        }
        if (window.capacity() > MAX_KEPT_BYTES) {
            window = ByteBuffer.allocateDirect(WINDOW);
        }
    }
}
