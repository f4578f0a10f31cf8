package io.jumpmq.broker.queue.consumer;

import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ChannelProgress.Turn;
import io.jumpmq.broker.queue.stats.LateMessage;

/**
 * The last {@link ChannelProgress} that a consumer's queue has received. It expires unless the channel repeats it.
 *
 * @param waitedMillis the time of the last report that no handler had seen any of the consumer's deliveries
 */
public record ChannelReport(ChannelProgress progress, long receivedMillis, long waitedMillis) {
    static final ChannelReport NONE = new ChannelReport(ChannelProgress.NO_BACKLOG, 0, Long.MIN_VALUE);

    /** A report outlasts several intervals, so that a busy node or link does not interrupt a series. */
    private static final long VALID_MILLIS = 5 * ChannelProgress.INTERVAL_MILLIS;

    ChannelReport next(ChannelProgress next, long nowMillis) {
        return new ChannelReport(next, nowMillis, next.turn() == Turn.ALL_WAIT ? nowMillis : waitedMillis);
    }

    private ChannelProgress at(long nowMillis) {
        return nowMillis - receivedMillis <= VALID_MILLIS ? progress : ChannelProgress.NO_BACKLOG;
    }

    /** Whether no handler has seen any of the consumer's unsettled deliveries. */
    public boolean hasReachedNone(long nowMillis) {
        return at(nowMillis).turn() == Turn.ALL_WAIT;
    }

    /** As {@link #hasReachedNone}, but it also holds between two jobs, when the channel briefly reports no backlog. */
    boolean hasRecentlyReachedNone(long nowMillis) {
        return waitedMillis >= nowMillis - VALID_MILLIS;
    }

    /** For how long the channel has been at its current delivery; 0 if it has no backlog, or has not said so. */
    public long stalledMillis(long nowMillis) {
        long reportedMillis = reportedStallMillis(nowMillis);
        return reportedMillis == 0 ? 0 : reportedMillis + nowMillis - receivedMillis;
    }

    /** The same without the age of the report, during which the client may have moved on. Short limits must use this. */
    public long reportedStallMillis(long nowMillis) {
        return at(nowMillis).stalledMillis();
    }

    /** Whether the consumer's next delivery waits behind those of other consumers, with which the client is making progress. */
    public boolean isBusyElsewhere(long nowMillis) {
        return at(nowMillis).turn() != Turn.REACHED && stalledMillis(nowMillis) < LateMessage.LATE_MILLIS;
    }

    /** When the channel last advanced towards the consumer's next delivery, as far as its reports tell. */
    public long approachedMillis(long nowMillis) {
        return at(nowMillis).turn() == Turn.REACHED ? waitedMillis : nowMillis - stalledMillis(nowMillis);
    }

    /** Whether all the consumer's deliveries have waited in the channel's line within this period, while that line moved. */
    public boolean hasWaitedWithin(long periodMillis, long nowMillis) {
        return Math.min(waitedMillis, approachedMillis(nowMillis)) > nowMillis - periodMillis;
    }

    /** Whether the channel has a backlog, and other consumers. */
    public boolean hasBacklog(long nowMillis) {
        return !at(nowMillis).equals(ChannelProgress.NO_BACKLOG);
    }
}
