package io.jumpmq.metrics;

import io.jumpmq.ring.Assignment;

/** What a queue reports for the log. */
public sealed interface QueueEvent {
    /** An elastic queue's members have joined or left, or their weights have changed. */
    record Reassigned(Assignment before, Assignment after) implements QueueEvent {}

    /**
     * Nearly all recent messages fell into one bucket. Reported at most once an hour.
     *
     * @param source the part of a message that is its key, in words
     * @param lacksKeys whether these messages have no key, rather than the same one
     */
    record Crowded(int bucket, String source, boolean lacksKeys) implements QueueEvent {}

    /**
     * A delayed exchange's due messages wait for a destination. Reported at most once a minute.
     *
     * @param exchange the exchange and its virtual host, in words
     */
    record Retrying(String exchange, String destination) implements QueueEvent {}
}
