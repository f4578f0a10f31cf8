package io.jumpmq.broker.queue.stats;

/**
 * An outage of the service behind an elastic queue's consumers: all keys fail.
 *
 * @param sinceMillis the time of its first failure, since the epoch
 * @param durationMillis how long it has lasted
 * @param failuresPerSecond the recent rate of failed attempts
 */
public record OutageFigures(long sinceMillis, long durationMillis, double failuresPerSecond) {}
