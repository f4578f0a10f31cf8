package io.jumpmq.session.amqp10.types;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Reads the fields of a composite type (part 1, section 1.4) in order. Omitted trailing fields are read as null. */
public final class ListFields {
    private final ByteBuf in;
    private final int end;
    private int left;

    /** Starts to read the next list in the buffer. */
    public ListFields(ByteBuf in) {
        this.in = in;
        int type = Values.type(in);
        if (!Values.isList(type)) {
            throw Values.malformed("expected a list in this section");
        }
        end = in.readerIndex() + Values.width(in, type);
        left = Values.count(in, type);
    }

    private int type() {
        if (left == 0) {
            return TypeCode.NULL;
        }
        left--;
        return Values.type(in);
    }

    public @Nullable String text() {
        return Values.text(in, type());
    }

    public byte @Nullable [] binary() {
        return Values.binary(in, type());
    }

    public @Nullable Boolean truth() {
        return Values.truth(in, type());
    }

    /** Reads an unsigned number that must not exceed {@code max}. */
    public @Nullable Long unsigned(long max) {
        Long number = Values.unsigned(in, type());
        if (number != null && (number < 0 || number > max)) {
            throw Values.malformed("number exceeds the maximum of " + max);
        }
        return number;
    }

    public @Nullable Long timestamp() {
        return Values.timestamp(in, type());
    }

    public @Nullable Object id() {
        return Values.id(in, type());
    }

    /** Checks that the list has no further fields. */
    public void end() {
        if (left > 0 || in.readerIndex() != end) {
            throw Values.malformed("too many fields in a section");
        }
    }
}
