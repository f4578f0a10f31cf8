package io.jumpmq.session;

/**
 * The handlers that process some deliveries in the client. A link has as many as its concurrency, and so has a channel's
 * consumer that states one above 1. All other deliveries of a channel are assumed to share one.
 */
public final class Handlers {
    final int count;

    /** The extended deliveries that have ended. Later ones may have waited for them in the client's buffer. */
    final ConsumerProgress afterExtensions = new ConsumerProgress();

    public Handlers(int count) {
        this.count = count;
    }

    /** The time from which no extended delivery has kept this one from a handler. */
    long startOf(long tag, long deliveredMillis) {
        return afterExtensions.startOf(tag, deliveredMillis);
    }
}
