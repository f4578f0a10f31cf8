package io.jumpmq.store.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.dynatrace.hash4j.hashing.Hashing;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.broker.runtime.DamagedMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The record format of segments: a four-byte length, a four-byte CRC-32C, the payload, and zero padding to a multiple
 * of eight bytes. The checksum also covers the file's salt and the record's offset, so leftover data from a reused
 * file, or a record at the wrong offset, is never accepted. The salt is the file's number, combined with the {@linkplain
 * Segment#secret secret} in a segment. Numbers are big-endian.
 */
public final class Records {
    /** The size of the length and the checksum. */
    public static final int ENVELOPE = 8;

    public static final int ALIGNMENT = 8;

    /** The first record of a segment, which says where the previous one ends: {@code long number, long end}. */
    public static final byte START = 1;

    /**
     * A message: {@code byte flags, long queue, long position, long expiresAt, int fate, [stamp], [short bucket],
     * exchange, key, header, body}. The field {@code fate}, also called the state field, holds the message's {@link
     * DeliveryState}.
     */
    public static final byte MESSAGE = 2;

    /** Deletes messages: {@code long queue, int count, long position…}. */
    public static final byte DELETED = 3;

    /** Deletes a range of messages: {@code long queue, long first, long last}. */
    public static final byte RANGE_DELETED = 4;

    /** Deletes all messages of a queue: {@code long queue}. */
    public static final byte QUEUE_DELETED = 5;

    /**
     * A message's new {@link DeliveryState}, after a requeue or when it begins to await dead-lettering: {@code long
     * queue, long position, int fate}.
     */
    public static final byte RETURNED = 6;

    /** How far its file was flushed when this record was written: {@code long salt, long offset}. */
    public static final byte FLUSHED = 7;

    /** The last position that a queue had delivered at shutdown: {@code long queue, long position}. */
    public static final byte SEEN = 8;

    /** Marks a clean shutdown. It has no fields. */
    public static final byte STOPPED = 9;

    /** In the catalog's files: a change, as {@link ChangeCodec} writes it. */
    public static final byte CHANGE = 10;

    /**
     * A quarantined message, that is, one whose record was unreadable: {@code byte flags, long queue, long position,
     * long segment, long offset, int body size, [short bucket], [long content], bytes}. It holds the original
     * location and the unreadable bytes.
     */
    public static final byte DAMAGED = 11;

    /**
     * In the catalog's journal: a part of a decision, which is the atomic list of changes of one request. The decision
     * continues in the next record: {@code (int length, change)…}.
     */
    public static final byte DECIDING = 12;

    /** As {@link #DECIDING}, for the last or only record of a decision. */
    public static final byte DECIDED = 13;

    /**
     * In the catalog's journal: cancels the changes of the preceding {@link #DECIDED} record and its parts, which could
     * not be applied.
     */
    public static final byte RETRACTED = 14;

    /** The first record of each Raft log file: the identity of its node, {@code long, long}. */
    public static final byte OWNER = 15;

    /**
     * The node's own endpoint and voting status in the Raft group: {@code bytes}. Here and in the following Raft
     * records, {@code bytes} is a serialized MicroRaft object.
     */
    public static final byte PARTICIPANT = 16;

    /** The founding members of the Raft group: {@code bytes}. */
    public static final byte FOUNDERS = 17;

    /** The node's current term and its vote: {@code long term, bytes}. */
    public static final byte VOTE = 18;

    /** A part of a snapshot: {@code long log index, long term, long part, long parts, bytes}. */
    public static final byte SNAPSHOT = 19;

    /** A Raft log entry: {@code long log index, long term, bytes}. */
    public static final byte ENTRY = 20;

    /** Truncates the Raft log from {@code long log index} on. */
    public static final byte GIVEN_UP = 21;

    /**
     * An elastic queue's assignment of buckets to members, which replaces the previous one: {@code long queue, bytes}.
     */
    public static final byte TABLE = 22;

    /**
     * How far a replica has caught up, which replaces the previous such record: {@code long queue, long epoch, long
     * step}. These are the leader epoch, and a counter of the turns in which that leader wrote to the queue's log.
     */
    public static final byte PROGRESS = 23;

    /**
     * A message whose exchange, key, header and body are in a shared content: the fields of a {@link #MESSAGE} up to its
     * bucket, then {@code long content}. A content is a {@link #MESSAGE} of the queue {@link #CONTENTS}, and its position is
     * its number.
     */
    public static final byte REFERENCE = 24;

    /** The queue id of shared contents. The ids of real queues start at 1. */
    public static final long CONTENTS = 0;

    /** Stands for a content's number where a message has its own content. The numbers start at 1. */
    public static final long NO_CONTENT = 0;

    public static final byte PERSISTENT = 1;

    /** A flag in a {@link #DAMAGED} record: the record includes the message's bucket. */
    private static final byte DAMAGED_BUCKETED = 2;

    /**
     * A flag in a {@link #DAMAGED} record: the unreadable record held a queue's internal state, and not a client's
     * message.
     */
    private static final byte DAMAGED_STATE = 4;

    /** A flag in a {@link #DAMAGED} record: the unreadable record was a reference, and its content's number follows. */
    private static final byte DAMAGED_REFERENCE = 8;

    /** A flag in a message's state field, in a bit that {@link DeliveryState} does not use: a stamp follows. */
    private static final int STAMPED = 1 << 28;

    /** Another flag in a message's state field: a bucket follows. */
    private static final int BUCKETED = 1 << 27;

    private static final int OPTIONAL_FIELDS = STAMPED | BUCKETED;

    private static final int STAMP_BYTES = 3 * Long.BYTES;

    private static final int QUEUE_AT = 1 + 1;

    private static final int STATE_AT = 1 + 1 + 8 + 8 + 8;

    /** The offset in a message's payload of the stamp, or of the next field if there is no stamp. */
    private static final int STAMP_AT = STATE_AT + Integer.BYTES;

    /** The bit offset of the message format number within the flags byte. */
    private static final int FORMAT_SHIFT = 1;

    /** The size of a message's payload without its four variable parts. */
    private static final int MESSAGE_FIXED = 1 + 1 + 8 + 8 + 8 + 4 + 1 + 1 + 4;

    /** The size of a damaged message's payload without the unreadable bytes. */
    private static final int DAMAGED_FIXED = 1 + 1 + 4 * Long.BYTES + Integer.BYTES;

    /** The size of a {@link #TABLE} record's payload without the assignment itself. */
    public static final int TABLE_FIXED = 1 + Long.BYTES;

    /** The most deletions in one record. */
    public static final int MAX_DELETIONS = 4096;

    private final CRC32C crc = new CRC32C();
    private final ByteBuffer place = ByteBuffer.allocate(2 * Long.BYTES);

    public static int padded(int length) {
        return (length + ALIGNMENT - 1) & -ALIGNMENT;
    }

    public static int messageSize(Stored stored, int exchangeBytes) {
        Message message = stored.message();
        return padded(ENVELOPE
                + MESSAGE_FIXED
                + optionalBytes(stored)
                + exchangeBytes
                + message.routingKey().length
                + message.header().encoded().length
                + message.body().length);
    }

    public static int referenceSize(Stored stored) {
        return padded(ENVELOPE + STAMP_AT + optionalBytes(stored) + Long.BYTES);
    }

    private static int optionalBytes(Stored stored) {
        return (stored.stamp() == null ? 0 : STAMP_BYTES) + bucketBytes(stored.bucket());
    }

    private static int bucketBytes(int bucket) {
        return Stored.isBucket(bucket) ? Short.BYTES : 0;
    }

    /** Writes the part of a message's payload that precedes the body. */
    public static void putMessageHead(ByteBuffer out, long queue, Stored stored, int state, byte[] exchange) {
        Message message = stored.message();
        byte[] header = message.header().encoded();
        putQueueFields(out.put(MESSAGE), queue, stored, state);
        out.put((byte) exchange.length)
                .put(exchange)
                .put((byte) message.routingKey().length)
                .put(message.routingKey())
                .putInt(header.length)
                .put(header);
    }

    /** Writes a reference's payload. */
    public static void putReference(ByteBuffer out, long queue, Stored stored, int state, long content) {
        putQueueFields(out.put(REFERENCE), queue, stored, state);
        out.putLong(content);
    }

    /** Writes the fields in which the queues of a fan-out may differ. */
    private static void putQueueFields(ByteBuffer out, long queue, Stored stored, int state) {
        Stamp stamp = stored.stamp();
        int format = stored.message().header().format().number();
        out.put((byte) (format << FORMAT_SHIFT | (stored.persistent() ? PERSISTENT : 0)))
                .putLong(queue)
                .putLong(stored.position())
                .putLong(stored.expiresAtMillis())
                .putInt(state | (stamp == null ? 0 : STAMPED) | (Stored.isBucket(stored.bucket()) ? BUCKETED : 0));
        if (stamp != null) {
            out.putLong(stamp.origin()).putLong(stamp.number()).putLong(stamp.refused());
        }
        putBucket(out, stored.bucket());
    }

    private static void putBucket(ByteBuffer out, int bucket) {
        if (Stored.isBucket(bucket)) {
            out.putShort((short) bucket);
        }
    }

    /** The size of the record that quarantines an unreadable record of this size. */
    public static int damagedSize(int unreadableBytes, int bucket, long content) {
        int contentBytes = content == NO_CONTENT ? 0 : Long.BYTES;
        return padded(ENVELOPE + DAMAGED_FIXED + bucketBytes(bucket) + contentBytes + unreadableBytes);
    }

    /**
     * Writes a damaged message's payload. Whether the message was persistent is unknown, so it counts as persistent.
     */
    public static void putDamaged(
            ByteBuffer out, DamagedMessage message, int bodyBytes, int bucket, long content, byte[] unreadable) {
        int kind = (Stored.isBucket(bucket) ? DAMAGED_BUCKETED : 0) | (bucket == Stored.STATE ? DAMAGED_STATE : 0);
        out.put(DAMAGED).put((byte) (PERSISTENT | kind | (content == NO_CONTENT ? 0 : DAMAGED_REFERENCE)));
        out.putLong(message.queue()).putLong(message.position());
        out.putLong(Segment.number(message.file())).putLong(message.offset()).putInt(bodyBytes);
        putBucket(out, bucket);
        if (content != NO_CONTENT) {
            out.putLong(content);
        }
        out.put(unreadable);
    }

    /** Encodes a payload that consists of a type and numbers. */
    public static byte[] payload(byte type, long... numbers) {
        return payload(type, new byte[0], numbers);
    }

    /** Encodes a payload that consists of a type, numbers and trailing bytes. */
    public static byte[] payload(byte type, byte[] rest, long... numbers) {
        ByteBuffer payload = ByteBuffer.allocate(1 + numbers.length * Long.BYTES + rest.length);
        payload.put(type);
        for (long number : numbers) {
            payload.putLong(number);
        }
        return payload.put(rest).array();
    }

    /** Consecutive records with these payloads, to be written at an offset of the file with this salt. */
    public static ByteBuffer encode(List<byte[]> payloads, long salt, long offset) {
        ByteBuffer out = ByteBuffer.allocate(bytes(payloads));
        Records records = new Records();
        for (byte[] payload : payloads) {
            int start = out.position();
            out.position(start + ENVELOPE).put(payload);
            records.seal(out, start, salt, offset + start);
        }
        return out.flip();
    }

    /** The size of the records with these payloads. */
    public static int bytes(List<byte[]> payloads) {
        int size = 0;
        for (byte[] payload : payloads) {
            size += padded(ENVELOPE + payload.length);
        }
        return size;
    }

    /** The size of a record that holds a type and this many numbers. */
    public static int size(int numbers) {
        return padded(ENVELOPE + 1 + numbers * Long.BYTES);
    }

    /**
     * Completes a record whose payload lies between {@code start + ENVELOPE} and the buffer's position: writes its
     * length and checksum, and pads it.
     */
    public void seal(ByteBuffer out, int start, long salt, long offset) {
        int end = out.position();
        out.putInt(start, end - start - ENVELOPE);
        out.putInt(start + Integer.BYTES, checksum(out, start + ENVELOPE, end, salt, offset));
        while ((out.position() - start) % ALIGNMENT != 0) {
            out.put((byte) 0);
        }
    }

    /**
     * Writes the length and checksum of a record whose payload begins in the buffer and ends with a message body. The
     * caller adds the body and the padding.
     */
    public void sealWithBody(ByteBuffer out, int start, byte[] body, long salt, long offset) {
        int end = out.position();
        out.putInt(start, end - start - ENVELOPE + body.length);
        checksum(out, start + ENVELOPE, end, salt, offset);
        crc.update(body);
        out.putInt(start + Integer.BYTES, (int) crc.getValue());
    }

    /** The CRC-32C of a buffer's bytes before its position. */
    public static int checksum(ByteBuffer written) {
        CRC32C crc = new CRC32C();
        crc.update(written.duplicate().flip());
        return (int) crc.getValue();
    }

    /** Begins the checksum of a record, to which the caller adds the payload. It is valid until the next call of this object. */
    public CRC32C beginChecksum(long salt, long offset) {
        place.clear().putLong(salt).putLong(offset).flip();
        crc.reset();
        crc.update(place);
        return crc;
    }

    private int checksum(ByteBuffer in, int from, int to, long salt, long offset) {
        beginChecksum(salt, offset);
        int position = in.position();
        int limit = in.limit();
        in.limit(to).position(from);
        crc.update(in);
        in.limit(limit).position(position);
        return (int) crc.getValue();
    }

    /**
     * The payload length of the record at {@code at}; -1 if there is no valid record, -2 if the buffer holds only part
     * of it.
     *
     * @param room the bytes from {@code at} to the end of the area that may hold records
     */
    public int payloadLength(ByteBuffer in, int at, long room, long salt, long offset) {
        if (in.limit() - at < ENVELOPE) {
            return room < ENVELOPE ? -1 : -2;
        }
        int length = in.getInt(at);
        if (length <= 0 || length > room - ENVELOPE) {
            return -1;
        }
        if (in.limit() - at - ENVELOPE < length) {
            return -2;
        }
        return in.getInt(at + Integer.BYTES) == checksum(in, at + ENVELOPE, at + ENVELOPE + length, salt, offset)
                ? length
                : -1;
    }

    /** The message format number in a message's payload. */
    public static int format(ByteBuffer in, int at) {
        return Byte.toUnsignedInt(in.get(at + 1)) >>> FORMAT_SHIFT;
    }

    /** The {@link DeliveryState} in a message's payload. */
    public static int state(ByteBuffer in, int at) {
        return in.getInt(at + STATE_AT) & ~OPTIONAL_FIELDS;
    }

    /** Overwrites the {@link DeliveryState} in a message's payload. */
    public static void putState(ByteBuffer payload, int at, int state) {
        payload.putInt(at + STATE_AT, state | (payload.getInt(at + STATE_AT) & OPTIONAL_FIELDS));
    }

    /**
     * A checksum of the part of a message's payload that precedes the body, by which replicas compare their copies. It
     * leaves out the queue's id, which differs between replicas, and the {@link DeliveryState}, which changes without a
     * new record. Nodes of different releases compare it, so a change would make their copies look different.
     */
    public static long headChecksum(ByteBuffer in, int at, int headBytes) {
        byte[] head = new byte[headBytes];
        in.get(at, head);
        putState(ByteBuffer.wrap(head).putLong(QUEUE_AT, 0), 0, 0);
        return Hashing.xxh3_64().hashBytesToLong(head);
    }

    /** The stamp in a message's payload, if it has one. */
    public static @Nullable Stamp stamp(ByteBuffer in, int at) {
        int from = at + STAMP_AT;
        return bucketAt(in, at) == from
                ? null
                : new Stamp(in.getLong(from), in.getLong(from + Long.BYTES), in.getLong(from + 2 * Long.BYTES));
    }

    /** The {@link Stored#bucket} in the payload of a message or a damaged message. */
    public static int bucket(ByteBuffer in, int at) {
        boolean isDamaged = in.get(at) == DAMAGED;
        if (isDamaged ? (in.get(at + 1) & DAMAGED_STATE) != 0 : format(in, at) == StateFormat.INSTANCE.number()) {
            return Stored.STATE;
        } else if (isDamaged) {
            return (in.get(at + 1) & DAMAGED_BUCKETED) == 0 ? Stored.NO_BUCKET : in.getChar(at + DAMAGED_FIXED);
        }
        return (in.getInt(at + STATE_AT) & BUCKETED) == 0 ? Stored.NO_BUCKET : in.getChar(bucketAt(in, at));
    }

    /** The number of the content that the payload of a message, a reference or a damaged message refers to, or {@link #NO_CONTENT}. */
    public static long content(ByteBuffer in, int at) {
        if (in.get(at) == REFERENCE) {
            return in.getLong(exchangeAt(in, at));
        }
        boolean wasReference = in.get(at) == DAMAGED && (in.get(at + 1) & DAMAGED_REFERENCE) != 0;
        return wasReference ? in.getLong(at + damagedHeadBytes(in.get(at + 1)) - Long.BYTES) : NO_CONTENT;
    }

    /** The size of the fields that precede the unreadable bytes in a {@link #DAMAGED} record with these flags. */
    private static int damagedHeadBytes(byte flags) {
        return DAMAGED_FIXED
                + ((flags & DAMAGED_BUCKETED) == 0 ? 0 : Short.BYTES)
                + ((flags & DAMAGED_REFERENCE) == 0 ? 0 : Long.BYTES);
    }

    private static int exchangeAt(ByteBuffer in, int at) {
        return bucketAt(in, at) + ((in.getInt(at + STATE_AT) & BUCKETED) == 0 ? 0 : Short.BYTES);
    }

    private static int bucketAt(ByteBuffer in, int at) {
        return at + STAMP_AT + ((in.getInt(at + STATE_AT) & STAMPED) == 0 ? 0 : STAMP_BYTES);
    }

    /**
     * Decodes a message's payload in the given format.
     *
     * @param body null if the body is the rest of the payload
     */
    public static Message message(ByteBuffer payload, MessageFormat format, byte @Nullable [] body) {
        ByteBuffer in = payload.duplicate();
        in.position(exchangeAt(in, in.position()));
        String exchange = new String(bytes(in, Byte.toUnsignedInt(in.get())), UTF_8);
        byte[] key = bytes(in, Byte.toUnsignedInt(in.get()));
        byte[] header = bytes(in, in.getInt());
        return new Message(exchange, key, format.header(header), body != null ? body : bytes(in, in.remaining()));
    }

    /** The body size in a message's payload; null if the lengths in the payload are inconsistent. */
    public static @Nullable Integer bodyBytes(ByteBuffer in, int at, int length) {
        int end = at + length;
        int next = exchangeAt(in, at);
        if (next >= end) {
            return null;
        }
        next += 1 + Byte.toUnsignedInt(in.get(next));
        if (next >= end) {
            return null;
        }
        next += 1 + Byte.toUnsignedInt(in.get(next));
        if (next + Integer.BYTES > end) {
            return null;
        }
        int properties = in.getInt(next);
        next += Integer.BYTES + properties;
        return properties < 0 || next > end || next < at ? null : end - next;
    }

    /**
     * The minimum length for a payload's type; 1 for unknown types.
     *
     * @param at the offset of the payload
     */
    public static int minLength(ByteBuffer in, int at) {
        return switch (in.get(at)) {
            case START, FLUSHED, SEEN, OWNER -> 1 + 2 * Long.BYTES;
            case MESSAGE -> MESSAGE_FIXED;
            case DELETED -> {
                int fixed = 1 + Long.BYTES + Integer.BYTES;
                int count = in.limit() - at < fixed ? -1 : in.getInt(at + 1 + Long.BYTES);
                yield count < 0 || count > MAX_DELETIONS ? Integer.MAX_VALUE : fixed + count * Long.BYTES;
            }
            case RANGE_DELETED, PROGRESS -> 1 + 3 * Long.BYTES;
            case QUEUE_DELETED -> 1 + Long.BYTES;
            case RETURNED -> 1 + 2 * Long.BYTES + Integer.BYTES;
            case REFERENCE -> (in.limit() - at < STAMP_AT ? STAMP_AT : exchangeAt(in, at) - at) + Long.BYTES;
            case DAMAGED -> in.limit() - at > 1 ? damagedHeadBytes(in.get(at + 1)) : DAMAGED_FIXED;
            case TABLE -> TABLE_FIXED;
            case VOTE, GIVEN_UP -> 1 + Long.BYTES;
            case SNAPSHOT -> 1 + 4 * Long.BYTES;
            case ENTRY -> 1 + 2 * Long.BYTES;
            default -> 1;
        };
    }

    /**
     * Decodes the catalog changes in a {@link #DECIDING} or {@link #DECIDED} record; null if the record is malformed.
     */
    public static @Nullable List<Change> changes(ByteBuffer in, int at, int length) {
        List<Change> changes = new ArrayList<>();
        int end = at + length;
        for (int next = at + 1; next < end; ) {
            int bytes = end - next < Integer.BYTES ? -1 : in.getInt(next);
            next += Integer.BYTES;
            Change change = bytes < 0 || bytes > end - next ? null : ChangeCodec.decode(in.slice(next, bytes));
            if (change == null) {
                return null;
            }
            changes.add(change);
            next += bytes;
        }
        return changes;
    }

    private static byte[] bytes(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
