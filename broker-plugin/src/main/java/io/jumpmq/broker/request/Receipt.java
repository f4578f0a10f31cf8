package io.jumpmq.broker.request;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.jumpmq.broker.node.NodeId;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names one delivery in the whole cluster. Clients get it as text, because some frameworks convert binary headers.
 *
 * @param node the node or router to which the consumer is connected
 * @param holder the random number of the channel or link that holds the delivery. After a restart or a reconnect no
 *     holder has that number, so an old receipt never names a new delivery
 * @param tag the delivery's tag at that holder
 */
public record Receipt(NodeId node, long holder, long tag) {
    /** The header in which a delivery has its receipt. */
    public static final String HEADER = "x-receipt";

    private static final int BYTES = 4 * Long.BYTES;
    private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();
    private static final Pattern TEXT = Pattern.compile("[A-Za-z0-9_-]{43}");

    /** Null unless the value of a header is a receipt. */
    public static @Nullable Receipt parse(@Nullable Object value) {
        if (value == null) {
            return null;
        }
        String text = value instanceof byte[] bytes ? new String(bytes, US_ASCII) : value.toString();
        if (!TEXT.matcher(text).matches()) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
        return new Receipt(NodeId.of(in.getLong(), in.getLong()), in.getLong(), in.getLong());
    }

    /** The text in ASCII. */
    public byte[] encoded() {
        return ENCODER.encode(ByteBuffer.allocate(BYTES)
                .putLong(node.value().getMostSignificantBits())
                .putLong(node.value().getLeastSignificantBits())
                .putLong(holder)
                .putLong(tag)
                .array());
    }

    @Override
    public String toString() {
        return new String(encoded(), US_ASCII);
    }
}
