package io.jumpmq.broker.message;

import io.jumpmq.value.LongString;
import org.jspecify.annotations.Nullable;

/** The header {@code x-delay}, by the rules of RabbitMQ's delayed-message plugin. */
public final class Delay {
    /** About 49.7 days. */
    public static final long MAX_MILLIS = 0xffff_ffffL;

    private static final String HEADER = "x-delay";

    private Delay() {}

    /** How long a delayed exchange holds the message; 0 if the header is absent, not a number, or not from 1 to {@link #MAX_MILLIS}. */
    public static long millis(Message message) {
        long millis = number(message.header().header(HEADER));
        return millis > 0 && millis <= MAX_MILLIS ? millis : 0;
    }

    /** The message as it is routed when it is due: with a negative delay, so that no exchange holds it again. */
    public static Message elapsed(Message message) {
        MessageHeader header = message.header().with(HEADER, -millis(message));
        return new Message(message.exchange(), message.routingKey(), header, message.body());
    }

    private static long number(@Nullable Object value) {
        if (value instanceof LongString text) {
            try {
                return Long.parseLong(text.toString());
            } catch (NumberFormatException e) {
                return 0;
            }
        }
        return value instanceof Number number ? number.longValue() : 0;
    }
}
