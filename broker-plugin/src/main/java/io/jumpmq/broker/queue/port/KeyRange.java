package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import java.util.function.Predicate;

/**
 * A key's messages from position {@code from} up to, but not including, position {@code before}.
 *
 * @param inPlainQueue selects the key's messages unless the queue is elastic. It runs on the queue's loop
 */
@SuppressWarnings("ArrayRecordComponent") // The key is never changed, and ranges are not compared.
public record KeyRange(byte[] key, Predicate<Message> inPlainQueue, long from, long before) {
    /** The part of this range that follows a page. */
    public KeyRange after(KeyPage page) {
        return new KeyRange(key, inPlainQueue, page.next(), page.before());
    }
}
