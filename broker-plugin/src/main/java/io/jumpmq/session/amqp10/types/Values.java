package io.jumpmq.session.amqp10.types;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads encoded values (part 1, section 1.6) in sequence. Each method takes the value's {@link TypeCode} as an
 * argument, because the items of an array share one. Malformed input causes a SYNTAX_ERROR; truncated input may also
 * cause an IndexOutOfBoundsException.
 */
public final class Values {
    /**
     * The nesting limit, which protects the stack. It is below that of field tables, because these values are converted
     * to tables.
     */
    public static final int MAX_DEPTH = 30;

    /**
     * The most values in one map or list, at all levels together. An AMQP 0-9-1 frame of the default size cannot hold more.
     * Each reading of a message's headers takes time in proportion to it.
     */
    public static final int MAX_VALUES = 1 << 17;

    private Values() {}

    /** The error for a malformed value. */
    public static AmqpException malformed(String what) {
        return new AmqpException(ReplyCode.SYNTAX_ERROR, what);
    }

    /** Reads the next value's format code, and skips any descriptors before it. */
    public static int type(ByteBuf in) {
        int type = in.readUnsignedByte();
        while (type == TypeCode.DESCRIBED) {
            int descriptor = in.readUnsignedByte();
            in.skipBytes(width(in, descriptor));
            type = in.readUnsignedByte();
        }
        return type;
    }

    /** The number of bytes after the format code. Throws if the buffer does not contain them all. */
    public static int width(ByteBuf in, int type) {
        long width = switch (type >>> 4) {
            case 0x4 -> 0;
            case 0x5 -> 1;
            case 0x6 -> 2;
            case 0x7 -> 4;
            case 0x8 -> 8;
            case 0x9 -> 16;
            case 0xa, 0xc, 0xe -> 1 + in.getUnsignedByte(in.readerIndex());
            case 0xb, 0xd, 0xf -> Integer.BYTES + in.getUnsignedInt(in.readerIndex());
            default -> throw unexpected("a value", type);
        };
        if (width > in.readableBytes()) {
            throw malformed("value length " + width + " exceeds the " + in.readableBytes() + " bytes remaining");
        }
        return (int) width;
    }

    public static void skip(ByteBuf in) {
        int type = type(in);
        in.skipBytes(width(in, type));
    }

    /**
     * Skips a value, and throws if any part of it is malformed, so that later readers need no checks.
     *
     * @param depth the remaining levels of nesting allowed
     */
    public static void check(ByteBuf in, int depth) {
        check(in, type(in), depth, MAX_VALUES);
    }

    /** Returns how many of the allowed values are left. */
    private static int check(ByteBuf in, int type, int depth, int allowed) {
        if (allowed == 0) {
            throw malformed("more than " + MAX_VALUES + " values in one section");
        }
        int rest = allowed - 1;
        if (depth == 0) {
            throw malformed("values nested deeper than " + MAX_DEPTH);
        }
        int end = in.readerIndex() + width(in, type);
        switch (type) {
            case TypeCode.LIST8, TypeCode.LIST32, TypeCode.MAP8, TypeCode.MAP32 -> {
                for (int left = count(in, type); left > 0; left--) {
                    rest = check(in, type(in), depth - 1, rest);
                }
                requireEnd(in, end);
            }
            case TypeCode.ARRAY8, TypeCode.ARRAY32 -> {
                int left = count(in, type);
                for (int items = type(in); left > 0; left--) {
                    rest = check(in, items, depth - 1, rest);
                }
                requireEnd(in, end);
            }
            case TypeCode.STRING8, TypeCode.STRING32, TypeCode.SYMBOL8, TypeCode.SYMBOL32 -> {
                int length = length(in, type);
                if (!ByteBufUtil.isText(in, in.readerIndex(), length, UTF_8)) {
                    throw malformed("invalid UTF-8 in a string");
                }
                in.skipBytes(length);
            }
            case TypeCode.CHAR -> {
                if (!Character.isValidCodePoint(in.readInt())) {
                    throw malformed("invalid Unicode code point");
                }
            }
            case TypeCode.NULL,
                    TypeCode.TRUE,
                    TypeCode.FALSE,
                    TypeCode.UINT0,
                    TypeCode.ULONG0,
                    TypeCode.LIST0,
                    TypeCode.UBYTE,
                    TypeCode.BYTE,
                    TypeCode.SMALL_UINT,
                    TypeCode.SMALL_ULONG,
                    TypeCode.SMALL_INT,
                    TypeCode.SMALL_LONG,
                    TypeCode.BOOLEAN,
                    TypeCode.USHORT,
                    TypeCode.SHORT,
                    TypeCode.UINT,
                    TypeCode.INT,
                    TypeCode.FLOAT,
                    TypeCode.DECIMAL32,
                    TypeCode.ULONG,
                    TypeCode.LONG,
                    TypeCode.DOUBLE,
                    TypeCode.TIMESTAMP,
                    TypeCode.DECIMAL64,
                    TypeCode.DECIMAL128,
                    TypeCode.UUID,
                    TypeCode.BINARY8,
                    TypeCode.BINARY32 -> in.readerIndex(end);
            default -> throw unexpected("a value", type);
        }
        return rest;
    }

    private static void requireEnd(ByteBuf in, int end) {
        if (in.readerIndex() != end) {
            throw malformed("a collection's size does not match its items");
        }
    }

    /** Reads the length of a string, symbol or binary, and leaves the buffer at its bytes. */
    public static int length(ByteBuf in, int type) {
        int width = width(in, type);
        int prefix = type >>> 4 == 0xa ? 1 : Integer.BYTES;
        in.skipBytes(prefix);
        return width - prefix;
    }

    /**
     * Reads the item count of a list, map or array. A map counts keys and values. An array's item type comes next,
     * before its items.
     */
    static int count(ByteBuf in, int type) {
        if (type == TypeCode.LIST0) {
            return 0;
        }
        int width = width(in, type);
        boolean small = type >>> 4 == 0xc || type >>> 4 == 0xe;
        in.skipBytes(small ? 1 : Integer.BYTES);
        long count = small ? in.readUnsignedByte() : in.readUnsignedInt();
        // Array items can be zero bytes wide, so without this bound ten bytes could declare four billion items.
        if (count > width) {
            throw malformed("a collection of " + count + " items cannot fit in " + width + " bytes");
        }
        if (isMap(type) && count % 2 != 0) {
            throw malformed("a map has a key without a value");
        }
        return (int) count;
    }

    public static boolean isMap(int type) {
        return type == TypeCode.MAP8 || type == TypeCode.MAP32;
    }

    public static boolean isList(int type) {
        return type == TypeCode.LIST0 || type == TypeCode.LIST8 || type == TypeCode.LIST32;
    }

    static boolean isArray(int type) {
        return type == TypeCode.ARRAY8 || type == TypeCode.ARRAY32;
    }

    /** Whether the format code is that of a string or a symbol. */
    public static boolean isText(int type) {
        return switch (type) {
            case TypeCode.STRING8, TypeCode.STRING32, TypeCode.SYMBOL8, TypeCode.SYMBOL32 -> true;
            default -> false;
        };
    }

    public static boolean isBinary(int type) {
        return type == TypeCode.BINARY8 || type == TypeCode.BINARY32;
    }

    // Conversions to Java values. An AMQP null becomes null.

    /** A string or a symbol. */
    static @Nullable String text(ByteBuf in, int type) {
        if (type == TypeCode.NULL) {
            return null;
        } else if (!isText(type)) {
            throw unexpected("a string", type);
        }
        return in.readCharSequence(length(in, type), UTF_8).toString();
    }

    static byte @Nullable [] binary(ByteBuf in, int type) {
        if (type == TypeCode.NULL) {
            return null;
        } else if (!isBinary(type)) {
            throw unexpected("a binary", type);
        }
        byte[] bytes = new byte[length(in, type)];
        in.readBytes(bytes);
        return bytes;
    }

    static @Nullable Boolean truth(ByteBuf in, int type) {
        return switch (type) {
            case TypeCode.NULL -> null;
            case TypeCode.TRUE -> true;
            case TypeCode.FALSE -> false;
            case TypeCode.BOOLEAN -> in.readBoolean();
            default -> throw unexpected("a boolean", type);
        };
    }

    /** An unsigned integer of any width; those of 64 bits may look negative. */
    public static @Nullable Long unsigned(ByteBuf in, int type) {
        return switch (type) {
            case TypeCode.NULL -> null;
            case TypeCode.UINT0, TypeCode.ULONG0 -> 0L;
            case TypeCode.UBYTE, TypeCode.SMALL_UINT, TypeCode.SMALL_ULONG -> (long) in.readUnsignedByte();
            case TypeCode.USHORT -> (long) in.readUnsignedShort();
            case TypeCode.UINT -> in.readUnsignedInt();
            case TypeCode.ULONG -> in.readLong();
            default -> throw unexpected("an unsigned integer", type);
        };
    }

    /** Milliseconds since 1970. */
    static @Nullable Long timestamp(ByteBuf in, int type) {
        if (type == TypeCode.NULL) {
            return null;
        } else if (type != TypeCode.TIMESTAMP) {
            throw unexpected("a timestamp", type);
        }
        return in.readLong();
    }

    /** Reads a message id or correlation id: a String, a byte[], a UUID or an unsigned Long. */
    static @Nullable Object id(ByteBuf in, int type) {
        if (type == TypeCode.UUID) {
            return new UUID(in.readLong(), in.readLong());
        } else if (isText(type)) {
            return text(in, type);
        }
        return isBinary(type) ? binary(in, type) : unsigned(in, type);
    }

    private static AmqpException unexpected(String wanted, int type) {
        return malformed("expected " + wanted + ", got type code 0x" + Integer.toHexString(type));
    }
}
