package io.jumpmq.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable field table. It keeps the bytes that were received, so that it is sent on unchanged, and decodes them on
 * demand.
 *
 * <p>The value types are those of RabbitMQ and its clients, which differ from the specification (see the errata page of
 * RabbitMQ's site): t Boolean, b Byte, B Short, s Short, u Integer, I Integer, i Long, l Long, f Float, d Double, D
 * BigDecimal, S LongString, A List, T Instant (seconds), F FieldTable, V null, x byte[].
 */
public final class FieldTable {
    public static final FieldTable EMPTY = new FieldTable(new byte[0], Map.of());

    /** Limits nesting, so that a malicious table cannot overflow the stack. */
    private static final int MAX_DEPTH = 32;

    private static final int CHANGES_ROOM = 256;

    /** A decimal's scale is encoded in one octet. */
    private static final int MAX_SCALE = 255;

    private final byte[] bytes;
    private @Nullable Map<String, @Nullable Object> decoded;

    private FieldTable(byte[] bytes, @Nullable Map<String, @Nullable Object> decoded) {
        this.bytes = bytes;
        this.decoded = decoded;
    }

    /**
     * Reads a length-prefixed table.
     *
     * @throws AmqpException if it is malformed
     */
    public static FieldTable read(ByteBuf in) {
        long length = in.readUnsignedInt();
        if (length == 0) {
            return EMPTY;
        }
        if (length > in.readableBytes()) {
            throw malformed("table length " + length + " exceeds the " + in.readableBytes() + " bytes remaining");
        }
        byte[] bytes = new byte[(int) length];
        in.readBytes(bytes);
        return new FieldTable(bytes, decode(Unpooled.wrappedBuffer(bytes), MAX_DEPTH));
    }

    /**
     * Encodes these entries. Values may be Strings or of the types that the class comment lists; integers keep their
     * width.
     */
    public static FieldTable of(Map<String, ?> entries) {
        if (entries.isEmpty()) {
            return EMPTY;
        }
        ByteBuf out = Unpooled.buffer();
        entries.forEach((name, value) -> {
            ShortString.write(out, name);
            writeValue(out, value);
        });
        byte[] bytes = new byte[out.readableBytes()];
        out.readBytes(bytes);
        return new FieldTable(bytes, decode(Unpooled.wrappedBuffer(bytes), MAX_DEPTH));
    }

    /**
     * Returns a copy without the decoded entries, which take several times the encoded size. Use it for a table that is
     * kept long and rarely read.
     */
    public FieldTable undecoded() {
        return isEmpty() ? EMPTY : new FieldTable(bytes, null);
    }

    /** The encoded table, including its length prefix. */
    public byte[] encoded() {
        return ByteBuffer.allocate(Integer.BYTES + bytes.length)
                .putInt(bytes.length)
                .put(bytes)
                .array();
    }

    /** Writes the table, including its length prefix. */
    public void write(ByteBuf out) {
        out.writeInt(bytes.length);
        out.writeBytes(bytes);
    }

    public boolean isEmpty() {
        return bytes.length == 0;
    }

    /** The encoded size without the length prefix. */
    public int size() {
        return bytes.length;
    }

    /** Whether the table has an entry with this name, even one whose value is void. */
    public boolean has(String name) {
        return toMap().containsKey(name);
    }

    /** The value with this name; null if it is missing or void. If a name is repeated, the first entry wins. */
    public @Nullable Object get(String name) {
        return toMap().get(name);
    }

    /** The value with this name if it is a string; otherwise null. */
    public @Nullable String text(String name) {
        return get(name) instanceof LongString string ? string.toString() : null;
    }

    /**
     * Returns a copy with this entry. A new name is added at the end, and an existing one keeps its place. Unlike
     * {@link #with(Map)}, this encodes all other entries anew.
     */
    public FieldTable with(String name, Object value) {
        Map<String, @Nullable Object> more = new LinkedHashMap<>(toMap());
        more.put(name, value);
        return of(more);
    }

    /** Returns a copy without this entry. */
    public FieldTable without(String name) {
        return with(Collections.singletonMap(name, null));
    }

    /**
     * Returns a copy in which these entries are added or replaced, or removed if their value is null. All other entries
     * keep their original bytes, because decoding merges several integer types and cannot represent every timestamp.
     */
    public FieldTable with(Map<String, ? extends @Nullable Object> changes) {
        ByteBuf out = Unpooled.buffer(bytes.length + CHANGES_ROOM);
        forEachEntry((name, from, valueFrom, to) -> {
            if (!changes.containsKey(name)) {
                out.writeBytes(bytes, from, to - from);
            }
        });
        changes.forEach((name, value) -> {
            if (value != null) {
                ShortString.write(out, name);
                writeValue(out, value);
            }
        });
        return out.isReadable() ? new FieldTable(ByteBufUtil.getBytes(out), null) : EMPTY;
    }

    /**
     * Returns a table in which every value of the type L, at any depth, has the type l instead; this table if there is
     * none. Both are signed 64-bit integers. py-amqp writes L, which RabbitMQ's Java client cannot read.
     */
    public FieldTable withStandardTypes() {
        if (!containsOctet('L')) {
            return this;
        }
        return retyped('L', 'l');
    }

    /** The reverse of {@link #withStandardTypes}. py-amqp reads the type l as unsigned, and cannot write such a value again. */
    public FieldTable withPyAmqpTypes() {
        return retyped('l', 'L');
    }

    private FieldTable retyped(char from, char to) {
        byte[] changed = bytes.clone();
        retype(Unpooled.wrappedBuffer(changed), true, from, to);
        return Arrays.equals(changed, bytes) ? this : new FieldTable(changed, null);
    }

    private boolean containsOctet(char wanted) {
        for (byte octet : bytes) {
            if (octet == wanted) {
                return true;
            }
        }
        return false;
    }

    /** Replaces a type in place, in the entries of a table or, without names, in the elements of an array. */
    private static void retype(ByteBuf values, boolean haveNames, char from, char to) {
        while (values.isReadable()) {
            if (haveNames) {
                values.skipBytes(values.readUnsignedByte());
            }
            byte type = values.getByte(values.readerIndex());
            if (type == from) {
                values.setByte(values.readerIndex(), to);
            }
            if (type == 'F' || type == 'A') {
                retype(values.readSlice(values.skipBytes(1).readInt()), type == 'F', from, to);
            } else if (type == 'S' || type == 'x') {
                values.skipBytes(values.skipBytes(1).readInt());
            } else {
                readValue(values, 1);
            }
        }
    }

    /**
     * An array element with its original encoding, which is reused when the element is put into another table.
     *
     * @param octets the encoded type and value
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Item(byte[] octets, @Nullable Object value) {}

    /** The elements of the array with this name; empty if there is no such array. */
    public List<Item> items(String name) {
        List<Item> items = new ArrayList<>();
        forEachEntry((entry, from, valueFrom, to) -> {
            if (entry.equals(name) && bytes[valueFrom] == 'A' && items.isEmpty()) {
                int start = valueFrom + 1 + Integer.BYTES;
                ByteBuf in = Unpooled.wrappedBuffer(bytes, start, to - start);
                while (in.isReadable()) {
                    int itemFrom = start + in.readerIndex();
                    Object item = readValue(in, MAX_DEPTH - 1);
                    items.add(new Item(Arrays.copyOfRange(bytes, itemFrom, start + in.readerIndex()), item));
                }
            }
        });
        return items;
    }

    /** Receives each entry with the byte offsets of its start, of its value's type octet, and of its end. */
    private interface EntryReader {
        void entry(String name, int from, int valueFrom, int to);
    }

    private void forEachEntry(EntryReader reader) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        while (in.isReadable()) {
            int from = in.readerIndex();
            String name = ShortString.read(in);
            int valueFrom = in.readerIndex();
            in.readerIndex(afterValue(bytes, valueFrom));
            reader.entry(name, from, valueFrom, in.readerIndex());
        }
    }

    /** Where the encoded value ends whose type octet is at this index. The value must be well formed, and is not decoded. */
    public static int afterValue(byte[] encoded, int type) {
        int value = type + 1;
        return switch (encoded[type]) {
            case 'V' -> value;
            case 't', 'b', 'B' -> value + 1;
            case 's', 'u' -> value + Short.BYTES;
            case 'I', 'i', 'f' -> value + Integer.BYTES;
            case 'D' -> value + 1 + Integer.BYTES;
            case 'l', 'L', 'd', 'T' -> value + Long.BYTES;
            case 'S', 'x', 'F', 'A' ->
                value + Integer.BYTES + ByteBuffer.wrap(encoded).getInt(value);
            default -> throw unknownType(encoded[type]);
        };
    }

    /** All entries, in table order. */
    public Map<String, @Nullable Object> toMap() {
        Map<String, @Nullable Object> map = decoded;
        if (map == null) {
            map = decode(Unpooled.wrappedBuffer(bytes), MAX_DEPTH);
            decoded = map;
        }
        return map;
    }

    /**
     * Tables are equal if they have equal values under the same names, in any order. Integers of different widths are
     * compared by value.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof FieldTable that
                && (Arrays.equals(bytes, that.bytes) || Objects.equals(normalized(this), normalized(that)));
    }

    @Override
    public int hashCode() {
        return Objects.hashCode(normalized(this));
    }

    @Override
    public String toString() {
        return toMap().toString();
    }

    /** An arbitrary order, in which equal tables tie. */
    public static int compare(FieldTable one, FieldTable other) {
        return Arrays.equals(one.bytes, other.bytes)
                ? 0
                : orderText(normalized(one)).compareTo(orderText(normalized(other)));
    }

    private static String orderText(@Nullable Object normalized) {
        if (normalized instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .map(entry -> orderText(entry.getKey()) + orderText(entry.getValue()))
                    .sorted()
                    .toList()
                    .toString();
        } else if (normalized instanceof List<?> list) {
            return list.stream().map(FieldTable::orderText).toList().toString();
        }
        String text = normalized instanceof LongString raw
                ? HexFormat.of().formatHex(raw.bytes())
                : String.valueOf(normalized);
        return text.length() + ":" + text;
    }

    private static @Nullable Object normalized(@Nullable Object value) {
        if (value instanceof Byte || value instanceof Short || value instanceof Integer) {
            return ((Number) value).longValue();
        } else if (value instanceof FieldTable table) {
            Map<String, @Nullable Object> map = new LinkedHashMap<>();
            table.toMap().forEach((name, inner) -> map.put(name, normalized(inner)));
            return map;
        } else if (value instanceof List<?> list) {
            List<@Nullable Object> all = new ArrayList<>();
            list.forEach(inner -> all.add(normalized(inner)));
            return all;
        } else if (value instanceof byte[] raw) {
            return new LongString(raw);
        }
        return value;
    }

    private static Map<String, @Nullable Object> decode(ByteBuf in, int depth) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        try {
            while (in.isReadable()) {
                String name = ShortString.read(in);
                Object value = readValue(in, depth);
                map.putIfAbsent(name, value);
            }
        } catch (IndexOutOfBoundsException e) {
            throw malformed("truncated field in a table");
        }
        return map;
    }

    private static @Nullable Object readValue(ByteBuf in, int depth) {
        if (depth == 0) {
            throw malformed("tables and arrays nested deeper than " + MAX_DEPTH);
        }
        byte type = in.readByte();
        return switch (type) {
            case 't' -> in.readBoolean();
            case 'b' -> in.readByte();
            case 'B' -> in.readUnsignedByte();
            case 's' -> in.readShort();
            case 'u' -> in.readUnsignedShort();
            case 'I' -> in.readInt();
            case 'i' -> in.readUnsignedInt();
            case 'l', 'L' -> in.readLong();
            case 'f' -> in.readFloat();
            case 'd' -> in.readDouble();
            case 'D' -> {
                int scale = in.readUnsignedByte();
                yield new BigDecimal(BigInteger.valueOf(in.readInt()), scale);
            }
            case 'S' -> new LongString(block(in));
            case 'x' -> block(in);
            case 'T' -> Instant.ofEpochSecond(clamped(in.readLong()));
            case 'V' -> null;
            case 'F' -> {
                byte[] bytes = block(in);
                yield new FieldTable(bytes, decode(Unpooled.wrappedBuffer(bytes), depth - 1));
            }
            case 'A' -> {
                ByteBuf items = Unpooled.wrappedBuffer(block(in));
                List<@Nullable Object> list = new ArrayList<>();
                while (items.isReadable()) {
                    list.add(readValue(items, depth - 1));
                }
                yield list;
            }
            default -> throw unknownType(type);
        };
    }

    private static AmqpException unknownType(byte type) {
        return malformed("unknown field type " + (type & 0xff));
    }

    /** Clamps a timestamp to the range of Instant; a value outside it cannot be a real time. */
    private static long clamped(long seconds) {
        return Math.max(Instant.MIN.getEpochSecond(), Math.min(Instant.MAX.getEpochSecond(), seconds));
    }

    private static byte[] block(ByteBuf in) {
        long length = in.readUnsignedInt();
        if (length > in.readableBytes()) {
            throw malformed("value length " + length + " exceeds the " + in.readableBytes() + " bytes remaining");
        }
        byte[] bytes = new byte[(int) length];
        in.readBytes(bytes);
        return bytes;
    }

    private static void writeValue(ByteBuf out, @Nullable Object value) {
        if (value == null) {
            out.writeByte('V');
        } else if (value instanceof String text) {
            writeBlock(out, 'S', text.getBytes(UTF_8));
        } else if (value instanceof LongString text) {
            writeBlock(out, 'S', text.bytes());
        } else if (value instanceof byte[] raw) {
            writeBlock(out, 'x', raw);
        } else if (value instanceof Boolean truth) {
            out.writeByte('t').writeBoolean(truth);
        } else if (value instanceof Byte number) {
            out.writeByte('b').writeByte(number);
        } else if (value instanceof Short number) {
            out.writeByte('s').writeShort(number);
        } else if (value instanceof Integer number) {
            out.writeByte('I').writeInt(number);
        } else if (value instanceof Long number) {
            out.writeByte('l').writeLong(number);
        } else if (value instanceof Float number) {
            out.writeByte('f').writeFloat(number);
        } else if (value instanceof Double number) {
            out.writeByte('d').writeDouble(number);
        } else if (value instanceof BigDecimal number) {
            if (number.scale() < 0
                    || number.scale() > MAX_SCALE
                    || number.unscaledValue().bitLength() >= Integer.SIZE) {
                throw new IllegalArgumentException("a table cannot hold the decimal " + number);
            }
            out.writeByte('D')
                    .writeByte(number.scale())
                    .writeInt(number.unscaledValue().intValue());
        } else if (value instanceof Instant time) {
            out.writeByte('T').writeLong(time.getEpochSecond());
        } else if (value instanceof FieldTable table) {
            writeBlock(out, 'F', table.bytes);
        } else if (value instanceof Item item) {
            out.writeBytes(item.octets);
        } else if (value instanceof List<?> list) {
            ByteBuf items = Unpooled.buffer();
            list.forEach(item -> writeValue(items, item));
            byte[] bytes = new byte[items.readableBytes()];
            items.readBytes(bytes);
            writeBlock(out, 'A', bytes);
        } else {
            throw new IllegalArgumentException(
                    "a table cannot hold a " + value.getClass().getName());
        }
    }

    private static void writeBlock(ByteBuf out, char type, byte[] bytes) {
        out.writeByte(type).writeInt(bytes.length).writeBytes(bytes);
    }

    /** The error for a malformed table or field value. */
    public static AmqpException malformed(String what) {
        return new AmqpException(ReplyCode.SYNTAX_ERROR, what);
    }
}
