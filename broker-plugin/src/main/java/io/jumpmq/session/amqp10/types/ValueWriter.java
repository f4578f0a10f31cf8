package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes AMQP 1.0 values with their format codes, and section descriptors. A Java null is written as an AMQP null. */
public final class ValueWriter {
    private static final int MAX_SHORT = 255;

    private ValueWriter() {}

    /** Writes a section's descriptor. The caller writes its value next. */
    public static void section(ByteBuf out, int section) {
        out.writeByte(TypeCode.DESCRIBED).writeByte(TypeCode.SMALL_ULONG).writeByte(section);
    }

    /**
     * Begins a list, a map or an array.
     *
     * @return the position to pass to {@link #end}
     */
    public static int begin(ByteBuf out, int type) {
        return beginItem(out.writeByte(type));
    }

    /** Begins a collection that is an item of an array, and so has no format code of its own. */
    public static int beginItem(ByteBuf out) {
        return out.writeLong(0).writerIndex();
    }

    /**
     * Fills in the size and count of a collection that {@link #begin} began. In a map, each key and each value is one
     * item.
     */
    public static void end(ByteBuf out, int begun, int items) {
        out.setInt(begun - Long.BYTES, Integer.BYTES + out.writerIndex() - begun);
        out.setInt(begun - Integer.BYTES, items);
    }

    public static void string(ByteBuf out, @Nullable String text) {
        if (text == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            block(out, TypeCode.STRING8, text.getBytes(UTF_8));
        }
    }

    /** Writes an array of strings. */
    public static void strings(ByteBuf out, List<String> texts) {
        int array = begin(out, TypeCode.ARRAY32);
        out.writeByte(TypeCode.STRING32);
        for (String text : texts) {
            byte[] bytes = text.getBytes(UTF_8);
            out.writeInt(bytes.length).writeBytes(bytes);
        }
        end(out, array, texts.size());
    }

    /** Writes a string, or a binary if the bytes are not valid UTF-8. */
    public static void text(ByteBuf out, byte[] bytes) {
        boolean isText = ByteBufUtil.isText(Unpooled.wrappedBuffer(bytes), UTF_8);
        block(out, isText ? TypeCode.STRING8 : TypeCode.BINARY8, bytes);
    }

    /**
     * Writes a symbol. Symbols should be ASCII, but other characters in a name from another protocol are kept as UTF-8.
     */
    public static void symbol(ByteBuf out, @Nullable String text) {
        if (text == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            block(out, TypeCode.SYMBOL8, text.getBytes(UTF_8));
        }
    }

    public static void binary(ByteBuf out, byte @Nullable [] bytes) {
        if (bytes == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            block(out, TypeCode.BINARY8, bytes);
        }
    }

    /**
     * Writes a variable-width value. {@code type} is the 8-bit format code; above 255 bytes, the 32-bit one is used.
     */
    private static void block(ByteBuf out, int type, byte[] bytes) {
        if (bytes.length <= MAX_SHORT) {
            out.writeByte(type).writeByte(bytes.length);
        } else {
            out.writeByte(type + TypeCode.STRING32 - TypeCode.STRING8).writeInt(bytes.length);
        }
        out.writeBytes(bytes);
    }

    public static void truth(ByteBuf out, boolean truth) {
        out.writeByte(truth ? TypeCode.TRUE : TypeCode.FALSE);
    }

    public static void ulong(ByteBuf out, long number) {
        out.writeByte(TypeCode.ULONG).writeLong(number);
    }

    /** Writes an unsigned number of up to 32 bits. */
    public static void uint(ByteBuf out, long number) {
        out.writeByte(TypeCode.UINT).writeInt((int) number);
    }

    /** Writes a timestamp in milliseconds since 1970. */
    public static void timestamp(ByteBuf out, @Nullable Long millis) {
        if (millis == null) {
            out.writeByte(TypeCode.NULL);
        } else {
            out.writeByte(TypeCode.TIMESTAMP).writeLong(millis);
        }
    }
}
