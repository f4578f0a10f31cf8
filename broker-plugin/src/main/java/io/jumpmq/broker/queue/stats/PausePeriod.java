package io.jumpmq.broker.queue.stats;

/**
 * The period for which an operator has paused a whole queue, in milliseconds since the epoch.
 *
 * @param untilMillis when the queue resumes by itself; {@link Long#MAX_VALUE} if only an operator resumes it
 */
public record PausePeriod(long sinceMillis, long untilMillis) {
    /** The same period by a clock that is this far ahead. */
    public PausePeriod shifted(long millis) {
        return new PausePeriod(sinceMillis + millis, hasEnd() ? untilMillis + millis : untilMillis);
    }

    public boolean hasEnd() {
        return untilMillis != Long.MAX_VALUE;
    }
}
