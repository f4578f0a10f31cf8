package io.jumpmq.session;

import io.jumpmq.broker.catalog.ConsumerTimeout;
import io.jumpmq.broker.catalog.QueueRecord;
import java.util.HashMap;
import java.util.Map;

/**
 * The deliveries of a channel or link for which the client has asked for more time. Such a delivery has its own timeout,
 * and occupies one of its {@link Handlers}. While earlier, extended deliveries occupy all of them, the time of a later one
 * does not run, because it may be waiting in the client's buffer.
 */
final class Extensions {
    private record Extension(long millis, long dueMillis) {}

    private final Map<Long, Extension> byTag = new HashMap<>(0);

    /**
     * Starts a delivery's timeout again, with this duration unless an operator policy's is shorter.
     *
     * @param ifFirst runs unless the delivery is already extended. A repetition is no progress, and must not restart the
     *     timeouts of later deliveries
     * @return when the delivery times out
     */
    long extend(long tag, QueueRecord queue, long millis, long nowMillis, Runnable ifFirst) {
        long boundedMillis = ConsumerTimeout.bounded(millis, queue);
        Extension extension = new Extension(boundedMillis, nowMillis + boundedMillis);
        if (byTag.put(tag, extension) == null) {
            ifFirst.run();
        }
        return extension.dueMillis;
    }

    boolean isEmpty() {
        return byTag.isEmpty();
    }

    boolean has(long tag) {
        return !byTag.isEmpty() && byTag.containsKey(tag);
    }

    /** The duration of a delivery's extension, or the consumer timeout if it has none. */
    long timeoutMillis(long tag, long consumerTimeoutMillis) {
        Extension extension = byTag.get(tag);
        return extension == null ? consumerTimeoutMillis : extension.millis;
    }

    /** Frees the handler of an extended delivery that is settled or taken back. */
    void end(long tag, Handlers handlers, long nowMillis, long consumerTimeoutMillis) {
        byTag.remove(tag);
        handlers.afterExtensions.settled(tag, nowMillis, consumerTimeoutMillis);
    }

    Review review() {
        return new Review();
    }

    /** One pass over the unsettled deliveries, in the order of their tags. */
    final class Review {
        private final Map<Handlers, Integer> occupied = new HashMap<>(0);

        private Review() {}

        /**
         * Returns when the next delivery times out.
         *
         * @param isPassed whether the client has reached a later delivery, so that this one is not in its buffer
         * @param usualMillis when it would time out if there were no extensions
         */
        long dueMillis(long tag, Handlers handlers, boolean isPassed, long usualMillis) {
            Extension extension = byTag.get(tag);
            if (extension != null) {
                occupied.merge(handlers, 1, Integer::sum);
                return extension.dueMillis;
            }
            return isPassed || occupied.getOrDefault(handlers, 0) < handlers.count
                    ? usualMillis
                    : DeliveryTimeouts.NEVER;
        }
    }
}
