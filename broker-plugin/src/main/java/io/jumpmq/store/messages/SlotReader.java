package io.jumpmq.store.messages;

import io.jumpmq.broker.message.Message;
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
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads stored messages. Messages that are close together are fetched with one disk read; if that fails, each is read
 * separately. Not thread-safe.
 */
public final class SlotReader {
    /** The largest gap between two messages that is read too, to avoid a second read. */
    private static final int GAP = 32 << 10;

    /**
     * The size up to which reads are combined, and the size of the pieces in which a larger record is read. It fits the CPU
     * cache, where the records are then checked and copied.
     */
    private static final int WINDOW = 256 << 10;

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

    /**
     * The result of a read.
     *
     * @param damaged the messages that are unreadable, for whatever reason
     * @param failed the records that this read has found to be unreadable: of messages, references or shared contents
     */
    public record Read(List<Stored> messages, List<Slot> damaged, List<Slot> failed) {
        private void add(Slot slot, @Nullable Stored message) {
            if (message != null) {
                messages.add(message);
            } else {
                damaged.add(slot);
                failed.add(slot);
            }
        }
    }

    /** Reads the messages in these slots. */
    public Read read(List<Slot> slots) {
        Read read = new Read(new ArrayList<>(slots.size()), new ArrayList<>(), new ArrayList<>());
        Map<Long, Message> contents = readContents(slots, read);
        int from = 0;
        while (from < slots.size()) {
            if (slots.get(from).isQuarantined()) {
                read.damaged.add(slots.get(from++));
            } else {
                int to = together(slots, from);
                readRun(slots.subList(from, to), contents, read);
                from = to;
            }
        }
        return read;
    }

    /** Reads the shared contents that these slots refer to, and returns the readable ones by number. */
    private Map<Long, Message> readContents(List<Slot> slots, Read into) {
        List<Slot> places = new ArrayList<>();
        for (Slot slot : slots) {
            if (slot.content() != null && !slot.isQuarantined()) {
                places.add(slot.content());
            }
        }
        if (places.isEmpty()) {
            return Map.of();
        }
        Read read = read(places.stream().distinct().sorted(Slot.BY_PLACE).toList());
        into.failed.addAll(read.failed);
        return read.messages.stream().collect(Collectors.toMap(Stored::position, Stored::message));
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

    private void readRun(List<Slot> run, Map<Long, Message> contents, Read read) {
        Slot first = run.get(0);
        Slot last = run.get(run.size() - 1);
        long length = last.offset() + last.size() - first.offset();
        try {
            fill(first, first.offset(), length);
            if (length > WINDOW) {
                read.add(first, readLarge(first));
                return;
            }
        } catch (IOException e) {
            if (run.size() == 1) {
                read.add(first, null);
            } else {
                run.forEach(slot -> readRun(List.of(slot), contents, read));
            }
            return;
        }
        for (Slot slot : run) {
            int at = (int) (slot.offset() - first.offset());
            int payload = records.payloadLength(
                    window, at, slot.size(), slot.segment().salt(), slot.offset());
            Slot content = slot.content();
            Message shared = content == null ? null : contents.get(content.position());
            if (payload < 0) {
                read.add(slot, null);
            } else if (content == null) {
                read.add(slot, decode(slot, window.slice(at + Records.ENVELOPE, payload), null));
            } else if (shared == null) {
                read.damaged.add(slot);
            } else {
                read.add(slot, stored(slot, window.slice(at + Records.ENVELOPE, payload), shared));
            }
        }
    }

    /** Reads as much of a range of a slot's segment as fits into the window. */
    private void fill(Slot slot, long from, long length) throws IOException {
        if (window.capacity() == 0) {
            window = ByteBuffer.allocateDirect(WINDOW);
        }
        slot.segment().file.read(window.clear().limit((int) Math.min(length, WINDOW)), from);
        window.flip();
    }

    /** Moves the window over a record that begins at its start. Returns null if the record is unreadable. */
    private @Nullable Stored readLarge(Slot slot) throws IOException {
        int payload = window.getInt();
        int checksum = window.getInt();
        if (payload < slot.bodyBytes() || Records.padded(Records.ENVELOPE + payload) != slot.size()) {
            return null;
        }
        byte[] head = new byte[payload - slot.bodyBytes()];
        byte[] body = new byte[slot.bodyBytes()];
        CRC32C crc = records.beginChecksum(slot.segment().salt(), slot.offset());
        long next = slot.offset() + WINDOW;
        for (byte[] part : List.of(head, body)) {
            for (int from = 0; from < part.length; ) {
                if (!window.hasRemaining()) {
                    fill(slot, next, slot.offset() + slot.size() - next);
                    next += WINDOW;
                }
                int length = Math.min(window.remaining(), part.length - from);
                window.get(part, from, length);
                crc.update(part, from, length);
                from += length;
            }
        }
        return (int) crc.getValue() == checksum ? decode(slot, ByteBuffer.wrap(head), body) : null;
    }

    /** Returns null if the message's format is unknown. For the body, see {@link Records#message}. */
    private @Nullable Stored decode(Slot slot, ByteBuffer payload, byte @Nullable [] body) {
        MessageFormat format = formats.get(Records.format(payload, 0));
        return format == null ? null : stored(slot, payload, Records.message(payload, format, body));
    }

    private static Stored stored(Slot slot, ByteBuffer payload, Message message) {
        return new Stored(
                slot.position(),
                message,
                payload.getLong(18),
                DeliveryState.count(slot.fate()),
                DeliveryState.reason(slot.fate()),
                (payload.get(1) & Records.PERSISTENT) != 0,
                DeliveryState.isAnnotated(slot.fate()),
                Records.stamp(payload, 0),
                Records.bucket(payload, 0));
    }
}
