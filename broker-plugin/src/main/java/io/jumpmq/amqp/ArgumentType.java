package io.jumpmq.amqp;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;

/** The wire types of method arguments, under the specification's names. */
enum ArgumentType {
    OCTET,
    /** 16 bits, unsigned. */
    SHORT,
    /** 32 bits, unsigned. */
    LONG,
    LONGLONG,
    SHORTSTR,
    LONGSTR,
    /** A long string that is not decoded as text. */
    BINARY,
    TABLE,
    /** One octet that holds consecutive boolean arguments, lowest bit first. */
    BITS,
    RESERVED_BIT(1),
    RESERVED_SHORT(2),
    RESERVED_SHORTSTR(1),
    RESERVED_LONGSTR(4);

    /** The number of zero bytes that a reserved argument is written as; 0 for other types. */
    final int reservedBytes;

    ArgumentType() {
        this(0);
    }

    ArgumentType(int reservedBytes) {
        this.reservedBytes = reservedBytes;
    }

    boolean isReserved() {
        return reservedBytes > 0;
    }

    Object read(ByteBuf in) {
        return switch (this) {
            case OCTET, BITS, RESERVED_BIT -> (int) in.readUnsignedByte();
            case SHORT, RESERVED_SHORT -> in.readUnsignedShort();
            case LONG -> in.readUnsignedInt();
            case LONGLONG -> in.readLong();
            case SHORTSTR -> ShortString.read(in);
            case RESERVED_SHORTSTR -> ShortString.readBytes(in);
            case LONGSTR -> LongText.read(in);
            case BINARY, RESERVED_LONGSTR -> LongText.readBytes(in);
            case TABLE -> FieldTable.read(in);
        };
    }

    void write(ByteBuf out, Object value) {
        switch (this) {
            case OCTET, BITS -> out.writeByte((Integer) value);
            case SHORT -> out.writeShort((Integer) value);
            case LONG -> out.writeInt(((Long) value).intValue());
            case LONGLONG -> out.writeLong((Long) value);
            case SHORTSTR -> ShortString.write(out, (String) value);
            case LONGSTR -> LongText.write(out, (String) value);
            case BINARY -> LongText.write(out, (byte[]) value);
            case TABLE -> ((FieldTable) value).write(out);
            default -> throw new IllegalStateException(this + " has no value");
        }
    }
}
