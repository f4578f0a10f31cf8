package io.jumpmq.cluster.link;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Encodes messages for a {@link MessageReader}. Fields that equal those of the previous message are omitted. */
public final class MessageWriter {
    static final int SAME_EXCHANGE = 1;
    static final int SAME_KEY = 2;
    static final int SAME_HEADER = 4;

    /**
     * A flag that tells the reader to keep this message's body. The next message may then omit its body, and have
     * {@link #KEPT_BODY} as the length.
     */
    static final int KEEP_BODY = 8;

    static final int KEPT_BODY = -1;

    /**
     * A message that is routed to many queues is written once for each. When those copies of its body add up to this
     * size, the writer asks the reader to keep the body, and omits it from later copies. Below this size the body is
     * simply repeated, because a kept body takes memory until the next message arrives.
     */
    private static final int MAX_COPIES_BYTES = 1 << 20;

    private String exchange = "";
    private byte[] key = {};
    private @Nullable MessageHeader header;
    private byte @Nullable [] body;
    private long copiesBytes;

    public void write(ByteBuf out, Message message) {
        boolean sameExchange = message.exchange().equals(exchange);
        boolean sameKey = Arrays.equals(message.routingKey(), key);
        boolean sameHeader = isSame(message.header());
        boolean isKept = message.body() == body && copiesBytes >= MAX_COPIES_BYTES;
        copiesBytes = message.body() == body ? copiesBytes + message.bodyBytes() : 0;
        body = message.body();
        out.writeByte((copiesBytes >= MAX_COPIES_BYTES ? KEEP_BODY : 0)
                | (sameExchange ? SAME_EXCHANGE : 0)
                | (sameKey ? SAME_KEY : 0)
                | (sameHeader ? SAME_HEADER : 0));
        if (!sameExchange) {
            exchange = message.exchange();
            Wire.writeString(out, exchange);
        }
        if (!sameKey) {
            key = message.routingKey();
            Wire.writeBytes(out, key);
        }
        if (!sameHeader) {
            header = message.header();
            out.writeByte(message.header().format().number());
            Wire.writeBytes(out, message.header().encoded());
        }
        if (isKept) {
            out.writeInt(KEPT_BODY);
        } else {
            Wire.writeBytes(out, message.body());
        }
    }

    /** Drops the reference to the last body, so that it can be garbage collected. */
    public void endRound() {
        body = null;
    }

    private boolean isSame(MessageHeader next) {
        MessageHeader last = header;
        return last == next
                || (last != null && last.format() == next.format() && Arrays.equals(last.encoded(), next.encoded()));
    }
}
