package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.message.Message;

/**
 * Marks a message that repeats an id on purpose, so that no deduplication window discards it: an operator has moved it,
 * or a consumer has published a copy of a delivery that it holds. The mark is a header, because it has to survive the
 * wait in a delayed exchange. No client sees it.
 */
public final class Exemption {
    public static final String HEADER = "x-jumpmq-copy";

    private Exemption() {}

    public static Message grant(Message message) {
        return new Message(
                message.exchange(), message.routingKey(), message.header().with(HEADER, 1), message.body());
    }

    static boolean isGranted(Message message) {
        return message.header().header(HEADER) != null;
    }
}
