package io.jumpmq.session.amqp10.types;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Encodes the values of a {@link FieldTable} as AMQP 1.0 values; the inverse of {@link FieldTableWriter}. */
public final class MapWriter {
    private static final long MILLIS = 1000;

    /** Longer strings are written as binaries, because validating their UTF-8 would cost too much. */
    private static final int MAX_TEXT = 4096;

    private MapWriter() {}

    /** Receives each entry of a table. It must consume the value, including its type byte, from the buffer. */
    public interface EntryReader {
        void entry(String name, ByteBuf value);
    }

    public static void forEach(FieldTable table, EntryReader reader) {
        ByteBuf in = Unpooled.buffer();
        table.write(in);
        in.skipBytes(Integer.BYTES);
        while (in.isReadable()) {
            reader.entry(ShortString.read(in), in);
        }
    }

    /** Writes a table as a map with string keys. Nested tables get symbol keys. */
    public static void map(FieldTable table, ByteBuf out) {
        MapSection map = new MapSection();
        forEach(table, (name, value) -> value(value, map.string(name)));
        map.write(out);
    }

    /** Whether the next value is a list or a map, which application properties must not hold. */
    public static boolean isCollection(ByteBuf in) {
        byte type = in.getByte(in.readerIndex());
        return type == 'A' || type == 'F';
    }

    /** Skips the next field value. */
    public static void skip(ByteBuf in) {
        value(in, Unpooled.buffer());
    }

    /** Converts the next field value in the buffer. */
    public static void value(ByteBuf in, ByteBuf out) {
        byte type = in.readByte();
        switch (type) {
            case 'V' -> out.writeByte(TypeCode.NULL);
            case 't' -> ValueWriter.truth(out, in.readBoolean());
            case 'b' -> out.writeByte(TypeCode.BYTE).writeByte(in.readByte());
            case 'B' -> out.writeByte(TypeCode.UBYTE).writeByte(in.readByte());
            case 's' -> out.writeByte(TypeCode.SHORT).writeShort(in.readShort());
            case 'u' -> out.writeByte(TypeCode.USHORT).writeShort(in.readShort());
            case 'I' -> out.writeByte(TypeCode.INT).writeInt(in.readInt());
            case 'i' -> out.writeByte(TypeCode.UINT).writeInt(in.readInt());
            case 'l', 'L' -> out.writeByte(TypeCode.LONG).writeLong(in.readLong());
            case 'f' -> out.writeByte(TypeCode.FLOAT).writeInt(in.readInt());
            case 'd' -> out.writeByte(TypeCode.DOUBLE).writeLong(in.readLong());
            case 'D' -> {
                int scale = in.readUnsignedByte();
                BigDecimal number = new BigDecimal(BigInteger.valueOf(in.readInt()), scale);
                out.writeByte(TypeCode.DECIMAL64).writeLong(Decimal64.toBits(number));
            }
            case 'T' -> ValueWriter.timestamp(out, millis(in.readLong()));
            case 'x' -> ValueWriter.binary(out, block(in));
            case 'S' -> {
                byte[] text = block(in);
                if (text.length <= MAX_TEXT) {
                    ValueWriter.text(out, text);
                } else {
                    ValueWriter.binary(out, text);
                }
            }
            case 'A' -> {
                int end = in.readInt() + in.readerIndex();
                int list = ValueWriter.begin(out, TypeCode.LIST32);
                int items = 0;
                while (in.readerIndex() < end) {
                    value(in, out);
                    items++;
                }
                ValueWriter.end(out, list, items);
            }
            case 'F' -> {
                int end = in.readInt() + in.readerIndex();
                int map = ValueWriter.begin(out, TypeCode.MAP32);
                int items = 0;
                while (in.readerIndex() < end) {
                    ValueWriter.symbol(out, ShortString.read(in));
                    value(in, out);
                    items += 2;
                }
                ValueWriter.end(out, map, items);
            }
            default -> throw FieldTable.malformed("unknown field type " + (type & 0xff));
        }
    }

    /** Converts seconds to milliseconds, and clamps values that would overflow. */
    public static long millis(long seconds) {
        long limit = Long.MAX_VALUE / MILLIS;
        return Math.max(-limit, Math.min(limit, seconds)) * MILLIS;
    }

    private static byte[] block(ByteBuf in) {
        byte[] bytes = new byte[in.readInt()];
        in.readBytes(bytes);
        return bytes;
    }
}
