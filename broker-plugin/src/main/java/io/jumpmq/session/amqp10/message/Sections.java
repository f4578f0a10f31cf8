package io.jumpmq.session.amqp10.message;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.jumpmq.session.amqp10.types.TypeCode;
import io.jumpmq.session.amqp10.types.Values;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;

/**
 * A cursor over the sections of a message (part 3, section 3.2), each of which is a described value. It starts at the
 * first section.
 */
public final class Sections {
    static final int HEADER = 0x70;
    static final int DELIVERY_ANNOTATIONS = 0x71;
    static final int MESSAGE_ANNOTATIONS = 0x72;
    public static final int PROPERTIES = 0x73;
    public static final int APPLICATION_PROPERTIES = 0x74;
    public static final int DATA = 0x75;
    static final int SEQUENCE = 0x76;
    public static final int VALUE = 0x77;
    static final int FOOTER = 0x78;

    /** What {@link #section} returns once all sections have been read. */
    private static final int END = -1;

    /** The symbolic descriptors of the sections, in order from {@link #HEADER}. */
    private static final List<String> SYMBOLS = List.of(
            "amqp:header:list",
            "amqp:delivery-annotations:map",
            "amqp:message-annotations:map",
            "amqp:properties:list",
            "amqp:application-properties:map",
            "amqp:data:binary",
            "amqp:amqp-sequence:list",
            "amqp:amqp-value:*",
            "amqp:footer:map");

    private final ByteBuf in;
    private int section;
    private int start;

    /** Reads the sections that begin at an offset in these bytes. */
    public Sections(byte[] bytes, int from) {
        this(Unpooled.wrappedBuffer(bytes).readerIndex(from));
    }

    /** Reads the sections in a buffer, and advances its reader index. */
    Sections(ByteBuf in) {
        this.in = in;
        next();
    }

    /** Moves to the next section. The current section's value must have been read. */
    public void next() {
        start = in.readerIndex();
        section = in.isReadable() ? read() : END;
    }

    private int read() {
        if (in.readUnsignedByte() != TypeCode.DESCRIBED) {
            throw Values.malformed("expected a message section");
        }
        int type = in.readUnsignedByte();
        long code = Values.isText(type)
                ? HEADER
                        + SYMBOLS.indexOf(in.readCharSequence(Values.length(in, type), US_ASCII)
                                .toString())
                : number(type);
        if (code < HEADER || code > FOOTER) {
            throw Values.malformed("unknown message section");
        }
        return (int) code;
    }

    private long number(int type) {
        Long number = Values.unsigned(in, type);
        return number == null ? END : number;
    }

    /** The code of the current section, or {@code END} after the last one. */
    int section() {
        return section;
    }

    public boolean is(int wanted) {
        return section == wanted;
    }

    public boolean isEnd() {
        return section == END;
    }

    /** The index at which the current section begins. */
    int start() {
        return start;
    }

    /** The buffer, positioned at the current section's value. */
    public ByteBuf in() {
        return in;
    }

    /** Skips the current section without validating its value. */
    public void skip() {
        Values.skip(in);
        next();
    }

    /** Skips the body and an optional footer, and checks that nothing follows. Returns the body's section type. */
    int body() {
        int body = section;
        switch (body) {
            case DATA, SEQUENCE -> {
                while (section == body) {
                    requireBody();
                }
            }
            case VALUE -> skip();
            case END -> throw Values.malformed("message has no body");
            default -> throw Values.malformed("expected a body section");
        }
        if (section == FOOTER) {
            skip();
        }
        if (!isEnd()) {
            throw Values.malformed("unexpected section after the body");
        }
        return body;
    }

    /** Skips a data section, which must hold a binary, or a sequence section, which must hold a list. */
    private void requireBody() {
        int type = Values.type(in);
        if (section == DATA ? !Values.isBinary(type) : !Values.isList(type)) {
            throw Values.malformed("the body's type does not match its section");
        }
        in.skipBytes(Values.width(in, type));
        next();
    }

    /** Skips the current section, which must be a map that is well formed at every level. */
    void checkMap() {
        int value = in.readerIndex();
        if (!Values.isMap(Values.type(in))) {
            throw Values.malformed("expected a map in this section");
        }
        in.readerIndex(value);
        Values.check(in, Values.MAX_DEPTH);
        next();
    }
}
