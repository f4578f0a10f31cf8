package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts AMQP 1.0 maps to a {@link FieldTable}. Each value gets the nearest field type: integers keep their width,
 * symbols and binaries become strings, and arrays become lists. Values that a table cannot hold are omitted.
 */
public final class FieldTableWriter {
    private static final long MILLIS = 1000;
    private static final int MAX_SCALE = 255;

    /** Maps a key to its name in the table, or to null to omit the entry. */
    public interface Naming {
        @Nullable String nameOf(String key);
    }

    private final ByteBuf out = Unpooled.buffer().writeInt(0);
    private final Set<String> names = new HashSet<>();

    /** Adds the entries of the next map in the buffer, except those whose names are already in the table. */
    public void add(ByteBuf in, Naming naming) {
        for (int left = Values.count(in, Values.type(in)); left > 0; left -= 2) {
            String name = key(in);
            name = name == null ? null : naming.nameOf(name);
            if (name == null || !names.add(name)) {
                Values.skip(in);
            } else {
                entry(name, in, out);
            }
        }
    }

    public FieldTable table() {
        out.setInt(0, out.readableBytes() - Integer.BYTES);
        return FieldTable.read(out);
    }

    /** Reads a key. Returns null unless it is text that fits into a short string. */
    private static @Nullable String key(ByteBuf in) {
        int type = Values.type(in);
        if (Values.isText(type)) {
            String text = Values.text(in, type);
            return text != null && ShortString.fits(text) ? text : null;
        }
        in.skipBytes(Values.width(in, type));
        return null;
    }

    private static void entry(String name, ByteBuf in, ByteBuf out) {
        int start = out.writerIndex();
        ShortString.write(out, name);
        if (!value(in, Values.type(in), out)) {
            out.writerIndex(start);
        }
    }

    /** Reads a value, and writes it if a table can hold it. Returns whether it was written. */
    private static boolean value(ByteBuf in, int type, ByteBuf out) {
        switch (type) {
            case TypeCode.NULL -> out.writeByte('V');
            case TypeCode.TRUE, TypeCode.FALSE -> out.writeByte('t').writeBoolean(type == TypeCode.TRUE);
            case TypeCode.BOOLEAN -> out.writeByte('t').writeByte(in.readByte());
            case TypeCode.UBYTE -> out.writeByte('B').writeByte(in.readByte());
            case TypeCode.BYTE -> out.writeByte('b').writeByte(in.readByte());
            case TypeCode.USHORT -> out.writeByte('u').writeShort(in.readShort());
            case TypeCode.SHORT -> out.writeByte('s').writeShort(in.readShort());
            case TypeCode.UINT0 -> out.writeByte('i').writeInt(0);
            case TypeCode.SMALL_UINT -> out.writeByte('i').writeInt(in.readUnsignedByte());
            case TypeCode.UINT -> out.writeByte('i').writeInt(in.readInt());
            case TypeCode.SMALL_INT -> out.writeByte('I').writeInt(in.readByte());
            case TypeCode.INT -> out.writeByte('I').writeInt(in.readInt());
            case TypeCode.ULONG0 -> out.writeByte('l').writeLong(0);
            case TypeCode.SMALL_ULONG -> out.writeByte('l').writeLong(in.readUnsignedByte());
            case TypeCode.SMALL_LONG -> out.writeByte('l').writeLong(in.readByte());
            case TypeCode.ULONG, TypeCode.LONG -> out.writeByte('l').writeLong(in.readLong());
            case TypeCode.FLOAT -> out.writeByte('f').writeInt(in.readInt());
            case TypeCode.DOUBLE -> out.writeByte('d').writeLong(in.readLong());
            case TypeCode.TIMESTAMP -> out.writeByte('T').writeLong(Math.floorDiv(in.readLong(), MILLIS));
            case TypeCode.UUID -> string(out, Ids.text(Values.id(in, type)));
            case TypeCode.STRING8,
                    TypeCode.STRING32,
                    TypeCode.SYMBOL8,
                    TypeCode.SYMBOL32,
                    TypeCode.BINARY8,
                    TypeCode.BINARY32 -> {
                int length = Values.length(in, type);
                out.writeByte('S').writeInt(length).writeBytes(in, length);
            }
            case TypeCode.LIST0, TypeCode.LIST8, TypeCode.LIST32 -> {
                int start = begin(out, 'A');
                for (int left = Values.count(in, type); left > 0; left--) {
                    value(in, Values.type(in), out);
                }
                end(out, start);
            }
            case TypeCode.ARRAY8, TypeCode.ARRAY32 -> {
                int start = begin(out, 'A');
                int left = Values.count(in, type);
                for (int items = Values.type(in); left > 0; left--) {
                    value(in, items, out);
                }
                end(out, start);
            }
            case TypeCode.MAP8, TypeCode.MAP32 -> {
                int start = begin(out, 'F');
                for (int left = Values.count(in, type); left > 0; left -= 2) {
                    String name = key(in);
                    if (name == null) {
                        Values.skip(in);
                    } else {
                        entry(name, in, out);
                    }
                }
                end(out, start);
            }
            case TypeCode.CHAR -> string(out, Character.toString(in.readInt()));
            case TypeCode.DECIMAL64 -> {
                return decimal(in.readLong(), out);
            }
            default -> {
                in.skipBytes(Values.width(in, type));
                return false;
            }
        }
        return true;
    }

    /** Writes a decimal if it fits a field table's: a 32-bit value with up to 255 decimal places. */
    private static boolean decimal(long bits, ByteBuf out) {
        BigDecimal number = Decimal64.toNumber(bits);
        if (number == null || number.scale() < 0 || number.scale() > MAX_SCALE || !fitsInt(number.unscaledValue())) {
            return false;
        }
        out.writeByte('D')
                .writeByte(number.scale())
                .writeInt(number.unscaledValue().intValue());
        return true;
    }

    private static boolean fitsInt(BigInteger value) {
        return value.bitLength() < Integer.SIZE;
    }

    private static void string(ByteBuf out, @Nullable String text) {
        byte[] bytes = String.valueOf(text).getBytes(UTF_8);
        out.writeByte('S').writeInt(bytes.length).writeBytes(bytes);
    }

    private static int begin(ByteBuf out, char type) {
        out.writeByte(type).writeInt(0);
        return out.writerIndex();
    }

    private static void end(ByteBuf out, int start) {
        out.setInt(start - Integer.BYTES, out.writerIndex() - start);
    }
}
