package io.jumpmq.broker.queue.stored;

/**
 * Identifies the publish that a message came from, so that a new leader recognizes the publish when it is sent again.
 *
 * @param origin a hash of the publisher's node, incarnation and loop
 * @param number the publish's number among those of that origin to this queue
 * @param refused the highest number of that origin that the queue had refused before
 */
public record Stamp(long origin, long number, long refused) {}
