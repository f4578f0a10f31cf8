package io.jumpmq.broker.message;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a queue's own state as a message, so that its log stores and replicates it like one. The routing key is one
 * byte, which says what the body holds. Such a message is never routed or delivered, and has no properties.
 */
public final class StateFormat implements MessageFormat {
    public static final StateFormat INSTANCE = new StateFormat();

    private static final MessageHeader HEADER = new Header();

    private StateFormat() {}

    public static Message wrap(byte kind, byte[] state) {
        return new Message("", new byte[] {kind}, HEADER, state);
    }

    public static byte kindOf(Message wrapped) {
        return wrapped.routingKey()[0];
    }

    @Override
    public int number() {
        return MAX_NUMBER;
    }

    @Override
    public MessageHeader header(byte[] encoded) {
        return HEADER;
    }

    @Override
    public Message message(String exchange, byte[] routingKey, MessageProperties properties, byte[] payload) {
        throw noProperties();
    }

    private static IllegalStateException noProperties() {
        return new IllegalStateException("a state record has no message properties");
    }

    private static final class Header extends MessageHeader {
        Header() {
            super(new byte[0], true, false, 0, NEVER);
        }

        @Override
        public MessageFormat format() {
            return INSTANCE;
        }

        @Override
        public @Nullable Long timestamp() {
            throw noProperties();
        }

        @Override
        public FieldTable headers() {
            throw noProperties();
        }

        @Override
        public MessageProperties properties() {
            throw noProperties();
        }

        @Override
        public MessageHeader with(String name, long value) {
            throw noProperties();
        }

        @Override
        public MessageHeader with(String name, String value) {
            throw noProperties();
        }

        @Override
        public MessageHeader without(String name) {
            throw noProperties();
        }

        @Override
        public MessageHeader ofDeadLetter(Map<String, ? extends @Nullable Object> changes, long diedMillis) {
            throw noProperties();
        }
    }
}
