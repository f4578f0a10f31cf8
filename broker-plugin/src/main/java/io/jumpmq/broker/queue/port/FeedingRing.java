package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import java.util.function.Function;

/**
 * A ring from which a queue gets its messages.
 *
 * @param keys returns the part of a message that the ring hashes
 */
public record FeedingRing(String name, Function<Message, byte[]> keys) {}
