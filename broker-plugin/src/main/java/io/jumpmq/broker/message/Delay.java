package io.jumpmq.broker.message;

import io.jumpmq.value.LongString;
import org.jspecify.annotations.Nullable;

/** The header {@code x-delay}, by the rules of RabbitMQ's delayed-message plugin, but without its upper limit. */
public final class Delay {
    /** Millions of years. A longer delay is cut to this, so that a due time cannot overflow. */
    private static final long MAX_MILLIS = 1L << 62;

    private static final String HEADER = "x-delay";

    private Delay() {}

    /** How long a delayed exchange holds the message; 0 if the header is absent, not a number, or not positive. */
    public static long millis(Message message) {
        return Math.max(0, Math.min(MAX_MILLIS, number(message.header().header(HEADER))));
    }

    /** The message as it is routed when it is due: with a negative delay, so that no exchange holds it again. */
    public static Message elapsed(Message message) {
        MessageHeader header = message.header().with(HEADER, -millis(message));
        return new Message(message.exchange(), message.routingKey(), header, message.body());
    }

    /** The value of a header that holds a duration as a number or as text; 0 for any other value. */
    public static long number(@Nullable Object value) {
        if (value instanceof LongString text) {
            try {
                return Long.parseLong(text.toString());
            } catch (NumberFormatException e) {
                return text.toString().matches("\\+?[0-9]+") ? Long.MAX_VALUE : 0;
            }
        }
        return value instanceof Number number ? number.longValue() : 0;
    }
}
