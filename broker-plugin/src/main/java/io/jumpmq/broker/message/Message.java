package io.jumpmq.broker.message;

import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.PlainValues;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A published message. Its header and body stay in the encoding in which they arrived, and are {@linkplain #in
 * converted} only for a client of another protocol.
 *
 * <p>Equal arrays may be shared between messages, so no code may write to them.
 */
public final class Message implements PublishedMessage {
    /**
     * The bytes that an instance takes besides its arrays' contents: object headers, references and a queue's entry.
     */
    public static final int OVERHEAD_BYTES = 160;

    /** A smaller body or header counts once for each queue, because it would save too little for the cost of counting holders. */
    private static final int MIN_SHARED_BYTES = 1 << 10;

    /** The G1 region size that the start script sets. An array larger than half of it takes whole regions. */
    private static final int REGION_BYTES = 4 << 20;

    private static final int ARRAY_HEADER_BYTES = 16;

    /** The placeholder for a body that was released from memory. It is compared by identity. */
    private static final byte[] RELEASED = {};

    private final String exchange;
    private final byte[] routingKey;
    private final MessageHeader header;
    private final byte[] body;
    private final @Nullable SharedBody sharedBody;

    // Copies of the arrays' sizes, which are all that a queue needs to know. With them, the queue's CPU core fetches
    // only this object from the cache of the publisher's core, and none of the arrays.
    private final int bodyBytes;
    private final int footprint;

    /**
     * Creates a message.
     *
     * @param exchange the name of the exchange that it was published to; "" is the default exchange
     * @param routingKey UTF-8
     * @param header its properties, and the format of its body
     * @param body may be empty
     */
    public Message(String exchange, byte[] routingKey, MessageHeader header, byte[] body) {
        this(exchange, routingKey, header, body, body.length, null);
    }

    private Message(
            String exchange,
            byte[] routingKey,
            MessageHeader header,
            byte[] body,
            int bodyBytes,
            @Nullable SharedBody sharedBody) {
        this.exchange = exchange;
        this.routingKey = routingKey;
        this.header = header;
        this.body = body;
        this.sharedBody = sharedBody;
        this.bodyBytes = bodyBytes;
        this.footprint = OVERHEAD_BYTES + routingKey.length + header.encoded().length + body.length;
    }

    public String exchange() {
        return exchange;
    }

    @Override
    public byte[] routingKey() {
        return routingKey;
    }

    /**
     * The encoded body.
     *
     * @throws IllegalStateException if it was released, so that no empty body is stored or sent in its place
     */
    public byte[] body() {
        if (!hasBody()) {
            throw new IllegalStateException("the body of this message is not in memory");
        }
        return body;
    }

    /** False if the body was {@linkplain #withoutBody released}. */
    public boolean hasBody() {
        return body != RELEASED;
    }

    /** Whether its body is in memory, and large enough that releasing it saves memory. */
    public boolean hasReleasableBody() {
        return bodyBytes > OVERHEAD_BYTES && hasBody();
    }

    /** This message with its body released, if that saves memory. {@link #bodyBytes} stays the same. */
    public Message withoutBody() {
        return hasReleasableBody() ? new Message(exchange, routingKey, header, RELEASED, bodyBytes, null) : this;
    }

    /** The same message with another header. */
    public Message with(MessageHeader newHeader) {
        return new Message(exchange, routingKey, newHeader, body, bodyBytes, sharedWith(newHeader));
    }

    /**
     * Another message with this one's body.
     *
     * @throws IllegalStateException if the body was released
     */
    public Message with(String newExchange, byte[] newRoutingKey, MessageHeader newHeader) {
        return new Message(newExchange, newRoutingKey, newHeader, body(), bodyBytes, sharedWith(newHeader));
    }

    /** A shared body that includes a large header does not describe a message with another one. */
    private @Nullable SharedBody sharedWith(MessageHeader newHeader) {
        return sharedBody != null && sharedBody.includesHeader() && newHeader.encoded() != header.encoded()
                ? null
                : sharedBody;
    }

    /** The message to send to this many queues. If there are several, the node counts its body once for all. */
    public Message forQueues(int queues) {
        return queues > 1 ? shared() : this;
    }

    /** This message with a {@link #sharedBody}, unless its body and its header are small. A large header is shared with the body. */
    public Message shared() {
        int headerBytes = header.encoded().length < MIN_SHARED_BYTES ? 0 : header.encoded().length;
        if (sharedBody != null || !hasBody() || (bodyBytes < MIN_SHARED_BYTES && headerBytes == 0)) {
            return this;
        }
        SharedBody shared = new SharedBody((long) bodyBytes + paddingBytes() + headerBytes, headerBytes > 0);
        return new Message(exchange, routingKey, header, body, bodyBytes, shared);
    }

    /** Null unless the body is in memory, and several queues may hold it. */
    public @Nullable SharedBody sharedBody() {
        return sharedBody;
    }

    /** The unused rest of a large body's last G1 region. It is not part of the {@link #footprint}. */
    public int paddingBytes() {
        int array = ARRAY_HEADER_BYTES + (hasBody() ? bodyBytes : 0);
        return array > REGION_BYTES / 2 ? Math.floorMod(-array, REGION_BYTES) : 0;
    }

    public int bodyBytes() {
        return bodyBytes;
    }

    public int footprint() {
        return footprint;
    }

    public String routingKeyText() {
        return new String(routingKey, StandardCharsets.UTF_8);
    }

    /** The application's bytes, without the protocol's wrapping. */
    public byte[] payload() {
        return header.format().payload(body());
    }

    /** Converts the message for a client of another protocol. It returns this message if the format is its own. */
    public Message in(MessageFormat format) {
        return header.format() == format ? this : format.message(exchange, routingKey, header.properties(), payload());
    }

    /** As {@link #in}, for a message that is published again; see {@link #republishedProperties}. */
    public Message republishedIn(MessageFormat format) {
        return header.format() == format
                ? this
                : format.message(exchange, routingKey, republishedProperties(), payload());
    }

    /**
     * The properties with which the message is published again. They keep it persistent, which those for consumers do
     * not if an AMQP 1.0 publisher omitted the field {@code durable}.
     */
    public MessageProperties republishedProperties() {
        return header.persistent() ? header.properties().persistent() : header.properties();
    }

    public MessageHeader header() {
        return header;
    }

    // The methods of PublishedMessage, which exchange types use to route.

    @Override
    public @Nullable Object header(String name) {
        return PlainValues.of(header.header(name));
    }

    @Override
    public Map<String, @Nullable Object> headers() {
        return PlainValues.of(header.headers());
    }

    @Override
    public @Nullable String messageId() {
        return header.messageId();
    }

    @Override
    public @Nullable String correlationId() {
        return header.correlationId();
    }

    @Override
    public @Nullable Long timestamp() {
        return header.timestamp();
    }
}
