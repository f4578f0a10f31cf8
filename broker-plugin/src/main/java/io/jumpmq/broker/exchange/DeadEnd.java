package io.jumpmq.broker.exchange;

import io.jumpmq.broker.message.Message;
import io.jumpmq.metrics.EpochCounter;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a ring has routed to one exchange, and that have then reached no queue. The last one is kept without
 * its body: routing it again shows whether the bindings have been repaired, even if nothing is published. Thread-safe.
 */
public final class DeadEnd {
    /**
     * The last message no longer matters after this many have reached a queue. Its key may have been a publisher's
     * mistake, which no binding will ever match.
     */
    private static final int RECOVERY_MESSAGES = 1000;

    private static final byte[] NO_BODY = {};

    /** @param routed the destination's count of routed messages at that time */
    private record Last(Message message, long routed) {}

    private final EpochCounter routed;
    private final EpochCounter unroutable = new EpochCounter();
    private volatile @Nullable Last last;

    DeadEnd(EpochCounter routed) {
        this.routed = routed;
    }

    void count(Message message, long epoch) {
        unroutable.count(epoch);
        last = new Last(
                new Message(message.exchange(), message.routingKey(), message.header(), NO_BODY), routed.total());
    }

    public EpochCounter unroutable() {
        return unroutable;
    }

    /** The last message that has reached no queue; null if many have reached one since. */
    public @Nullable Message recentMessage() {
        Last known = last;
        return known == null || routed.total() - known.routed >= RECOVERY_MESSAGES ? null : known.message;
    }
}
