package io.jumpmq.session.amqp091;

import io.jumpmq.session.ConsumerProgress;

/**
 * The handlers that process some of a channel's deliveries in the client. A consumer that states a concurrency above 1
 * has that many of its own. All other deliveries of the channel are assumed to share one.
 */
final class Handlers {
    final int count;

    /** The extended deliveries that have ended. Later ones may have waited for them in the client's buffer. */
    final ConsumerProgress afterExtensions = new ConsumerProgress();

    Handlers(int count) {
        this.count = count;
    }
}
