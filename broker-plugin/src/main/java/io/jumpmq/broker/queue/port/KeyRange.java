package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A key's or a tenant's messages from position {@code from} up to, but not including, position {@code before}.
 *
 * @param tenant null for a key. Otherwise the range has this tenant's messages, and the key is empty
 * @param inPlainQueue selects the key's messages unless the queue is elastic. It runs on the queue's loop
 */
@SuppressWarnings("ArrayRecordComponent") // The key is never changed, and ranges are not compared.
public record KeyRange(byte[] key, @Nullable String tenant, Predicate<Message> inPlainQueue, long from, long before) {
    public KeyRange(byte[] key, Predicate<Message> inPlainQueue, long from, long before) {
        this(key, null, inPlainQueue, from, before);
    }

    /** A range in a queue that has tenants. */
    public static KeyRange ofTenant(String tenant, long from, long before) {
        return new KeyRange(new byte[0], tenant, message -> false, from, before);
    }

    /** The part of this range that follows a page. */
    public KeyRange after(KeyPage page) {
        return new KeyRange(key, tenant, inPlainQueue, page.next(), page.before());
    }
}
