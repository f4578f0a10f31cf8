package io.jumpmq.metrics;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts a node's infrequent events: logins, consumer timeouts, and connections and queues that are created or closed.
 * Thread-safe. The values only grow.
 */
public final class NodeCounters {
    /** The counted events. */
    public enum Event {
        CONNECTION_OPENED,
        CONNECTION_CLOSED,
        QUEUE_DECLARED,
        QUEUE_CREATED,
        QUEUE_DELETED,
        /** A consumer took too long to acknowledge. */
        CONSUMER_TIMED_OUT,
        /** A queue got another single active consumer, because its ring spreads them. */
        CONSUMER_HAND_OVER,
        AMQP_LOGIN,
        AMQP_LOGIN_REFUSED,
        HTTP_LOGIN,
        HTTP_LOGIN_REFUSED
    }

    private final Map<Event, LongAdder> counts = new EnumMap<>(Event.class);

    public NodeCounters() {
        for (Event event : Event.values()) {
            counts.put(event, new LongAdder());
        }
    }

    /** Counts one occurrence. */
    public void count(Event event) {
        of(counts.get(event)).increment();
    }

    /** The number of occurrences. */
    public long of(Event event) {
        return of(counts.get(event)).sum();
    }

    private static LongAdder of(@Nullable LongAdder count) {
        return Objects.requireNonNull(count);
    }
}
