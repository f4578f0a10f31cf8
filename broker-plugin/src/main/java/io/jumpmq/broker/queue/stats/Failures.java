package io.jumpmq.broker.queue.stats;

/**
 * An elastic queue's unsuccessful attempts. The counters start at 0 with each new leader.
 *
 * @param attempts how many deliveries were requeued by their consumer, timed out, or made their consumer go away
 * @param timeouts how many of those timed out
 * @param outages how many outages of the whole queue have begun
 * @param outageSinceMillis the time of the first failure of an outage; {@link Long#MAX_VALUE} if there is none
 * @param isThrottled whether an outage has ended, and the queue still limits its deliveries
 */
public record Failures(long attempts, long timeouts, long outages, long outageSinceMillis, boolean isThrottled) {
    public static final Failures NONE = new Failures(0, 0, 0, Long.MAX_VALUE, false);
}
