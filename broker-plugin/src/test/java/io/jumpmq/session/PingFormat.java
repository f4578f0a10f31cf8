package io.jumpmq.session;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The message format of {@link PingProtocol}. Its header holds only the persistence flag and the headers, and its
 * bodies are enclosed in angle brackets.
 */
public final class PingFormat implements MessageFormat {
    public static final PingFormat INSTANCE = new PingFormat();

    private PingFormat() {}

    /** Creates the header of a message that a client publishes. Such messages are always persistent. */
    public static MessageHeader ofClients(String name) {
        return new PingHeader(
                FieldTable.of(Map.of("persistent", true, "headers", FieldTable.of(Map.of("from", name)))));
    }

    @Override
    public int number() {
        return MAX_NUMBER - 1; // The highest number is reserved for the internal records of StateFormat.
    }

    @Override
    public MessageHeader header(byte[] encoded) {
        return new PingHeader(FieldTable.read(Unpooled.wrappedBuffer(encoded)));
    }

    @Override
    public Message message(String exchange, byte[] routingKey, MessageProperties properties, byte[] payload) {
        Integer mode = properties.deliveryMode();
        FieldTable headers = properties.headers();
        MessageHeader header = new PingHeader(FieldTable.of(Map.of(
                "persistent", mode != null && mode == 2, "headers", headers == null ? FieldTable.EMPTY : headers)));
        return new Message(exchange, routingKey, header, body(payload));
    }

    @Override
    public byte[] payload(byte[] body) {
        return Arrays.copyOfRange(body, 1, body.length - 1);
    }

    /** Encloses a payload in angle brackets, which makes it a body of this format. */
    static byte[] body(byte[] payload) {
        return ("<" + new String(payload, US_ASCII) + ">").getBytes(US_ASCII);
    }

    private static final class PingHeader extends MessageHeader {
        private final FieldTable table;

        PingHeader(FieldTable table) {
            super(table.encoded(), Boolean.TRUE.equals(table.get("persistent")), table.has("headers"), 0, NEVER);
            this.table = table;
        }

        @Override
        public MessageFormat format() {
            return INSTANCE;
        }

        @Override
        public @Nullable Long timestamp() {
            return null;
        }

        @Override
        public FieldTable headers() {
            return table.get("headers") instanceof FieldTable headers ? headers : FieldTable.EMPTY;
        }

        @Override
        public MessageProperties properties() {
            return new MessageProperties(
                    null,
                    null,
                    headers(),
                    persistent() ? 2 : 1,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null);
        }

        @Override
        public MessageHeader with(String name, String value) {
            return ofDeadLetter(Map.of(name, value), 0);
        }

        @Override
        public MessageHeader with(String name, long value) {
            return ofDeadLetter(Map.of(name, value), 0);
        }

        @Override
        public MessageHeader without(String name) {
            return this;
        }

        @Override
        public MessageHeader ofDeadLetter(Map<String, ? extends @Nullable Object> changes, long diedMillis) {
            return new PingHeader(table.with("headers", headers().with(changes)));
        }
    }
}
