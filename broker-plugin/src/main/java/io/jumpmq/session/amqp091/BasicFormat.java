package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.EncodedProperties;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The AMQP 0-9-1 message format. The header is the property flags and values of a content header frame, and the body is
 * the bare payload.
 */
public final class BasicFormat implements MessageFormat {
    public static final BasicFormat INSTANCE = new BasicFormat();

    private BasicFormat() {}

    @Override
    public int number() {
        return 0;
    }

    @Override
    public MessageHeader header(byte[] encoded) {
        return new BasicHeader(encoded);
    }

    /** Encodes these properties as a header. */
    public MessageHeader header(MessageProperties properties) {
        return new BasicHeader(PropertiesCodec.encode(properties));
    }

    @Override
    public Message message(String exchange, byte[] routingKey, MessageProperties properties, byte[] payload) {
        return new Message(exchange, routingKey, header(properties), payload);
    }

    private static final class BasicHeader extends MessageHeader {
        BasicHeader(byte[] encoded) {
            super(
                    encoded,
                    EncodedProperties.persistent(encoded),
                    (PropertiesCodec.flags(encoded) & PropertiesCodec.HEADERS) != 0,
                    EncodedProperties.priority(encoded),
                    EncodedProperties.expirationMillis(encoded));
        }

        @Override
        public MessageFormat format() {
            return INSTANCE;
        }

        @Override
        public @Nullable Long timestamp() {
            return EncodedProperties.timestamp(encoded());
        }

        @Override
        public byte @Nullable [] messageIdBytes() {
            return EncodedProperties.messageId(encoded());
        }

        @Override
        public FieldTable headers() {
            return EncodedProperties.headers(encoded());
        }

        @Override
        public boolean hasHeader(String name) {
            return EncodedProperties.hasHeader(encoded(), name);
        }

        @Override
        public @Nullable Object header(String name) {
            return EncodedProperties.isLarge(encoded()) ? headers().get(name) : brokerHeader(name);
        }

        @Override
        public @Nullable Object brokerHeader(String name) {
            return EncodedProperties.header(encoded(), name);
        }

        @Override
        public MessageProperties properties() {
            return PropertiesCodec.decode(encoded());
        }

        @Override
        public MessageHeader with(String name, long value) {
            Object field = value == (int) value ? (Object) (int) value : (Object) value;
            return new BasicHeader(
                    EncodedProperties.withHeaders(encoded(), headers().with(name, field)));
        }

        @Override
        public MessageHeader with(String name, String value) {
            return new BasicHeader(
                    EncodedProperties.withHeaders(encoded(), headers().with(name, value)));
        }

        @Override
        public MessageHeader without(String name) {
            return new BasicHeader(
                    EncodedProperties.withHeaders(encoded(), headers().without(name)));
        }

        @Override
        public MessageHeader ofDeadLetter(Map<String, ? extends @Nullable Object> changes, long diedMillis) {
            byte[] unexpiring = EncodedProperties.withoutExpiration(encoded());
            return new BasicHeader(
                    EncodedProperties.withHeaders(unexpiring, headers().with(changes)));
        }
    }
}
