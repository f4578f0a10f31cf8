package io.jumpmq.cluster.link;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.message.StateFormat;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads what a {@link MessageWriter} has written. */
public final class MessageReader {
    private static final int ALL_SAME =
            MessageWriter.SAME_EXCHANGE | MessageWriter.SAME_KEY | MessageWriter.SAME_HEADER;

    private final List<MessageFormat> formats;
    private String exchange = "";
    private byte[] key = {};
    private @Nullable MessageHeader header;

    /** The last message, if the next one may have the same body. */
    private @Nullable Message kept;

    /** Creates a reader for messages of these formats, and for state records. */
    public MessageReader(List<MessageFormat> formats) {
        this.formats = formats;
    }

    public Message read(ByteBuf in) {
        int same = in.readByte();
        if ((same & MessageWriter.SAME_EXCHANGE) == 0) {
            exchange = Wire.readString(in);
        }
        if ((same & MessageWriter.SAME_KEY) == 0) {
            key = Wire.readBytes(in);
        }
        MessageHeader read = header;
        if (read == null || (same & MessageWriter.SAME_HEADER) == 0) {
            read = format(in.readByte()).header(Wire.readBytes(in));
            header = read;
        }
        Message message = withBody(in, read, (same & ALL_SAME) == ALL_SAME);
        kept = (same & MessageWriter.KEEP_BODY) == 0 ? null : message.shared();
        return kept == null ? message : kept;
    }

    /** Equal copies are one object, by which the store recognizes a message that it has already written. */
    private Message withBody(ByteBuf in, MessageHeader read, boolean hasSameFields) {
        if (kept == null || in.getInt(in.readerIndex()) != MessageWriter.KEPT_BODY) {
            return new Message(exchange, key, read, Wire.readBytes(in));
        }
        in.skipBytes(Integer.BYTES);
        return hasSameFields ? kept : kept.with(exchange, key, read);
    }

    private MessageFormat format(int number) {
        for (MessageFormat format : formats) {
            if (format.number() == number) {
                return format;
            }
        }
        if (number == StateFormat.INSTANCE.number()) {
            return StateFormat.INSTANCE;
        }
        throw new IllegalStateException("unsupported message format " + number);
    }
}
