package io.jumpmq.broker.message;

import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.value.PlainValues;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A published message. Header and body are kept encoded as they came, and go out so again.
 *
 * <p>The arrays are shared, between messages too where they are equal: nobody may write to them.
 */
public final class Message implements PublishedMessage {
    /** What an instance costs beside its arrays' contents: object headers, references, a queue's entry. In bytes. */
    public static final int OVERHEAD_BYTES = 160;

    /** Stands for a body that was released. It is recognised by its identity. */
    private static final byte[] RELEASED = {};

    private final String exchange;
    private final byte[] routingKey;
    private final MessageHeader header;
    private final byte[] body;

    // A queue needs no more than these: so its core fetches one line of cache from the publisher's, and not one for
    // each array.
    private final int bodyBytes;
    private final int footprint;

    /**
     * A message of these parts.
     *
     * @param exchange the name of the exchange that it was published to; "" is the default exchange
     * @param routingKey UTF-8
     * @param header what it says beside these, and the format of its body
     * @param body may be empty
     */
    public Message(String exchange, byte[] routingKey, MessageHeader header, byte[] body) {
        this(exchange, routingKey, header, body, body.length);
    }

    private Message(String exchange, byte[] routingKey, MessageHeader header, byte[] body, int bodyBytes) {
        this.exchange = exchange;
        this.routingKey = routingKey;
        this.header = header;
        this.body = body;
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
        return hasReleasableBody() ? new Message(exchange, routingKey, header, RELEASED, bodyBytes) : this;
    }

    /** The same message with another header. */
    public Message with(MessageHeader newHeader) {
        return new Message(exchange, routingKey, newHeader, body, bodyBytes);
    }

    /**
     * The encoded properties; in the format of AMQP 0-9-1 for a message that a deprecated router is given.
     *
     * @deprecated only for routers of {@code io.jumpmq.broker.exchange.ExchangeType}; use {@link #header()}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // Callers are compiled jars.
    public byte[] properties() {
        return header.encoded();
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

    /** What its body carries, whichever way its protocol wraps it. */
    public byte[] payload() {
        return header.format().payload(body());
    }

    /** This message for a client of another protocol; itself if that is its own. */
    public Message in(MessageFormat format) {
        return header.format() == format ? this : format.message(exchange, routingKey, header.properties(), payload());
    }

    public MessageHeader header() {
        return header;
    }

    // What routing may look at.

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
