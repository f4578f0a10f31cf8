package io.jumpmq.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.netty.buffer.Unpooled;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads or replaces single values in a message's encoded properties without decoding the rest. The layout is that of a
 * basic content header (AMQP 0-9-1, 4.2.6.1): two bytes of flags, then in order the properties whose flag is set. The
 * properties must be well formed; they are validated when the message is published.
 */
public final class EncodedProperties {
    private static final int PERSISTENT = 2;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    /** Headers in properties of this size are decoded once for all queues that a thread serves one after the other. */
    private static final int LARGE_BYTES = 1 << 10;

    @SuppressWarnings("ArrayRecordComponent") // The array is compared by identity.
    private record Decoded(byte[] properties, FieldTable headers) {}

    /** The reference is weak, so that it keeps no message in memory. */
    private static final ThreadLocal<WeakReference<Decoded>> LAST_DECODED =
            ThreadLocal.withInitial(() -> new WeakReference<>(null));

    private EncodedProperties() {}

    public static boolean persistent(byte[] properties) {
        return has(properties, PropertiesCodec.DELIVERY_MODE)
                && properties[at(properties, PropertiesCodec.DELIVERY_MODE)] == PERSISTENT;
    }

    /** The priority, 0 if there is none. */
    public static int priority(byte[] properties) {
        return has(properties, PropertiesCodec.PRIORITY)
                ? Byte.toUnsignedInt(properties[at(properties, PropertiesCodec.PRIORITY)])
                : 0;
    }

    /** The expiration in milliseconds; {@link Long#MAX_VALUE} if there is none. */
    public static long expirationMillis(byte[] properties) {
        if (!has(properties, PropertiesCodec.EXPIRATION)) {
            return Long.MAX_VALUE;
        }
        int at = at(properties, PropertiesCodec.EXPIRATION);
        return decimal(properties, at + 1, after(properties, at, PropertiesCodec.EXPIRATION));
    }

    /** The timestamp in seconds since 1970; null if there is none. */
    public static @Nullable Long timestamp(byte[] properties) {
        return has(properties, PropertiesCodec.TIMESTAMP)
                ? ByteBuffer.wrap(properties).getLong(at(properties, PropertiesCodec.TIMESTAMP))
                : null;
    }

    /** The raw bytes of the message id; null if there is none. */
    public static byte @Nullable [] messageId(byte[] properties) {
        if (!has(properties, PropertiesCodec.MESSAGE_ID)) {
            return null;
        }
        int at = at(properties, PropertiesCodec.MESSAGE_ID);
        return Arrays.copyOfRange(properties, at + 1, after(properties, at, PropertiesCodec.MESSAGE_ID));
    }

    /** Whether {@link #headers} remembers its last result, so that it costs less than a search by each of many queues. */
    public static boolean isLarge(byte[] properties) {
        return properties.length >= LARGE_BYTES;
    }

    /** The headers; an empty table if there are none. */
    public static FieldTable headers(byte[] properties) {
        if (!has(properties, PropertiesCodec.HEADERS)) {
            return FieldTable.EMPTY;
        } else if (!isLarge(properties)) {
            return decodeHeaders(properties);
        }
        Decoded last = LAST_DECODED.get().get();
        if (last == null || last.properties != properties) {
            last = new Decoded(properties, decodeHeaders(properties));
            LAST_DECODED.set(new WeakReference<>(last));
        }
        return last.headers;
    }

    /** Whether there is a header with this name, which must be ASCII, even if it is void. It decodes no header. */
    public static boolean hasHeader(byte[] properties, String name) {
        return typeOfHeader(properties, name) >= 0;
    }

    /**
     * One header, whose name must be ASCII; null if it is absent or void. It decodes no other header, unless this one is
     * neither a string nor a 64-bit integer.
     */
    public static @Nullable Object header(byte[] properties, String name) {
        int type = typeOfHeader(properties, name);
        if (type < 0) {
            return null;
        }
        return switch (properties[type]) {
            case 'l' -> Long.valueOf(ByteBuffer.wrap(properties).getLong(type + 1));
            case 'S' ->
                new LongString(
                        Arrays.copyOfRange(properties, type + 1 + Integer.BYTES, afterBlock(properties, type + 1)));
            default -> headers(properties).get(name);
        };
    }

    /** The index of the type octet of the first header with this name; -1 if there is none. */
    private static int typeOfHeader(byte[] properties, String name) {
        if (!has(properties, PropertiesCodec.HEADERS)) {
            return -1;
        }
        byte[] wanted = name.getBytes(UTF_8);
        int table = at(properties, PropertiesCodec.HEADERS);
        int end = afterBlock(properties, table);
        int entry = table + Integer.BYTES;
        while (entry < end) {
            int type = entry + 1 + Byte.toUnsignedInt(properties[entry]);
            if (Arrays.equals(properties, entry + 1, type, wanted, 0, wanted.length)) {
                return type;
            }
            entry = FieldTable.afterValue(properties, type);
        }
        return -1;
    }

    private static FieldTable decodeHeaders(byte[] properties) {
        int at = at(properties, PropertiesCodec.HEADERS);
        return FieldTable.read(Unpooled.wrappedBuffer(properties, at, properties.length - at));
    }

    /** Returns a copy with these headers. An empty table removes the headers property. */
    public static byte[] withHeaders(byte[] properties, FieldTable headers) {
        return replaced(properties, PropertiesCodec.HEADERS, headers.isEmpty() ? null : headers.encoded());
    }

    /**
     * Whether the headers are flat, have only {@linkplain FieldTable#withStandardTypes standard types}, and have none of
     * these names. It decodes none of them.
     */
    public static boolean hasPlainHeaders(byte[] properties, byte[][] excludedNames) {
        if (!has(properties, PropertiesCodec.HEADERS)) {
            return true;
        }
        int table = at(properties, PropertiesCodec.HEADERS);
        int end = afterBlock(properties, table);
        int name = table + Integer.BYTES + 1;
        while (name < end) {
            int type = name + Byte.toUnsignedInt(properties[name - 1]);
            for (byte[] excluded : excludedNames) {
                if (excluded.length == type - name
                        && Arrays.equals(properties, name, type, excluded, 0, excluded.length)) {
                    return false;
                }
            }
            if (properties[type] == 'F' || properties[type] == 'A' || properties[type] == 'L') {
                return false;
            }
            name = FieldTable.afterValue(properties, type) + 1;
        }
        return true;
    }

    /** Returns a copy with a further header, whose name the others do not have. It decodes none of them. */
    public static byte[] withTextHeader(byte[] properties, byte[] name, byte[] text) {
        return withHeader(properties, name, 'S', Integer.BYTES + text.length)
                .putInt(text.length)
                .put(text)
                .array();
    }

    /** As {@link #withTextHeader}, for a 64-bit integer. */
    public static byte[] withLongHeader(byte[] properties, byte[] name, long value) {
        return withHeader(properties, name, 'l', Long.BYTES).putLong(value).array();
    }

    /** Returns a copy with a further header, positioned where the caller must put its value. */
    private static ByteBuffer withHeader(byte[] properties, byte[] name, char type, int valueBytes) {
        int table = at(properties, PropertiesCodec.HEADERS);
        boolean hasTable = has(properties, PropertiesCodec.HEADERS);
        int entries = hasTable ? table + Integer.BYTES : table;
        int end = hasTable ? afterBlock(properties, table) : table;
        int tableBytes = end - entries + 1 + name.length + 1 + valueBytes;
        int rest = table + Integer.BYTES + tableBytes;
        return ByteBuffer.allocate(rest + properties.length - end)
                .put(rest, properties, end, properties.length - end)
                .put(properties, 0, table)
                .putShort(0, (short) (PropertiesCodec.flags(properties) | PropertiesCodec.HEADERS))
                .putInt(tableBytes)
                .put(properties, entries, end - entries)
                .put((byte) name.length)
                .put(name)
                .put((byte) type);
    }

    /** Returns a copy without the expiration. */
    public static byte[] withoutExpiration(byte[] properties) {
        return replaced(properties, PropertiesCodec.EXPIRATION, null);
    }

    /** Returns a copy with this reply-to, which must not exceed 255 bytes. */
    public static byte[] withReplyTo(byte[] properties, String replyTo) {
        byte[] text = replyTo.getBytes(UTF_8);
        byte[] value = new byte[1 + text.length];
        value[0] = (byte) text.length;
        System.arraycopy(text, 0, value, 1, text.length);
        return replaced(properties, PropertiesCodec.REPLY_TO, value);
    }

    /** Returns a copy in which one property has this encoded value, or is removed if the value is null. */
    private static byte[] replaced(byte[] properties, int flag, byte @Nullable [] value) {
        int from = at(properties, flag);
        int to = has(properties, flag) ? after(properties, from, flag) : from;
        int length = value == null ? 0 : value.length;
        byte[] changed = new byte[from + length + properties.length - to];
        System.arraycopy(properties, 0, changed, 0, from);
        if (value != null) {
            System.arraycopy(value, 0, changed, from, length);
        }
        System.arraycopy(properties, to, changed, from + length, properties.length - to);
        int flags = PropertiesCodec.flags(properties);
        flags = value == null ? flags & ~flag : flags | flag;
        changed[0] = (byte) (flags >>> 8);
        changed[1] = (byte) flags;
        return changed;
    }

    private static boolean has(byte[] properties, int flag) {
        return (PropertiesCodec.flags(properties) & flag) != 0;
    }

    /** Where the value of a property begins, or would begin. */
    private static int at(byte[] properties, int flag) {
        int flags = PropertiesCodec.flags(properties);
        int at = 2;
        for (int passed = PropertiesCodec.CONTENT_TYPE; passed != flag; passed >>= 1) {
            if ((flags & passed) != 0) {
                at = after(properties, at, passed);
            }
        }
        return at;
    }

    private static int after(byte[] properties, int at, int flag) {
        return switch (flag) {
            case PropertiesCodec.HEADERS -> afterBlock(properties, at);
            case PropertiesCodec.DELIVERY_MODE, PropertiesCodec.PRIORITY -> at + 1;
            case PropertiesCodec.TIMESTAMP -> at + Long.BYTES;
            default -> at + 1 + Byte.toUnsignedInt(properties[at]);
        };
    }

    /** Where a value ends that begins with its length in 32 bits. */
    private static int afterBlock(byte[] properties, int at) {
        return at + Integer.BYTES + (int) INT.get(properties, at);
    }

    /**
     * Parses a decimal number that is not negative. Like the channel, it accepts leading zeros and "-0". Returns {@link
     * Long#MAX_VALUE} for a number of more than 18 significant digits and for other text; the channel refuses both at
     * publish.
     */
    private static long decimal(byte[] text, int from, int to) {
        boolean hasMinus = from < to && text[from] == '-';
        int first = hasMinus ? from + 1 : from;
        if (first == to) {
            return Long.MAX_VALUE;
        }
        long value = 0;
        for (int i = first; i < to; i++) {
            int digit = text[i] - '0';
            if (digit < 0 || digit > 9 || value >= 100_000_000_000_000_000L) {
                return Long.MAX_VALUE;
            }
            value = value * 10 + digit;
        }
        return hasMinus && value != 0 ? Long.MAX_VALUE : value;
    }
}
