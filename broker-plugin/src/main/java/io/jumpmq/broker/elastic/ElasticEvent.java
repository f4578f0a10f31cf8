package io.jumpmq.broker.elastic;

import io.jumpmq.ring.Assignment;

/** What an elastic queue reports for the log. */
public sealed interface ElasticEvent {
    /** Members have joined or left, or their weights have changed. */
    record Reassigned(Assignment before, Assignment after) implements ElasticEvent {}

    /**
     * Nearly all recent messages fell into one bucket. Reported at most once an hour.
     *
     * @param source the part of a message that is its key, in words
     * @param lacksKeys whether these messages have no key, rather than the same one
     */
    record Crowded(int bucket, String source, boolean lacksKeys) implements ElasticEvent {}
}
