package io.jumpmq.broker.queue.stats;

/**
 * A queue's next single active consumer waits for the deliveries of a previous one.
 *
 * @param deliveries how many those are
 * @param position the position of one of them, by which the holder's connection is found
 * @param sinceMillis since when none of them has been settled
 */
public record SuccessorWait(int deliveries, long position, long sinceMillis) {}
