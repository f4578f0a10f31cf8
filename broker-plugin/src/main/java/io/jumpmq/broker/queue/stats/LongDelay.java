package io.jumpmq.broker.queue.stats;

/**
 * A pause, postponement, back-off or retry delay that keeps messages from the consumers for longer than a given time.
 *
 * @param name the key, or the tenant's name in UTF-8; empty for the other scopes
 * @param millis the time until it ends; {@link #ENDLESS} if only an operator ends it
 */
@SuppressWarnings("ArrayRecordComponent") // The name is never changed, and records are not compared.
public record LongDelay(Scope scope, byte[] name, long millis) {
    public static final long ENDLESS = Long.MAX_VALUE;

    /** Whose messages wait. */
    public enum Scope {
        QUEUE,
        TENANT,
        KEY,
        /** Keys or tenants that are too many to list. The time is an upper bound. */
        UNLISTED
    }

    /** A delay that ends at this time, or with {@link #ENDLESS} does not end by itself. */
    public static LongDelay until(Scope scope, byte[] name, long endMillis, long nowMillis) {
        return new LongDelay(scope, name, endMillis == ENDLESS ? ENDLESS : endMillis - nowMillis);
    }
}
