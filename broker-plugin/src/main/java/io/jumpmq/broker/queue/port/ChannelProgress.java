package io.jumpmq.broker.queue.port;

/**
 * What a channel with several consumers tells the queue of each while it has a backlog. Most clients process a channel's deliveries
 * in one line, whichever queues they come from. So only the channel knows whether a delivery has reached a handler.
 *
 * @param stalledMillis for how long the channel has been at its current delivery; 0 if the client has extended that
 */
public record ChannelProgress(Turn turn, long stalledMillis) {
    /** A channel repeats its report at this interval. */
    public static final long INTERVAL_MILLIS = 2_000;

    /** A queue assumes this without a report, and a channel reports it once when its backlog has ended. */
    public static final ChannelProgress NO_BACKLOG = new ChannelProgress(Turn.REACHED, 0);

    /** How far the client has come with one consumer's unsettled deliveries. */
    public enum Turn {
        /** A handler may have the consumer's next delivery. */
        REACHED,
        /** The consumer has passed some of its deliveries, as for a countdown. The others wait behind those of other consumers. */
        NEXT_WAITS,
        /** All of them wait behind those of other consumers, or it has none. */
        ALL_WAIT
    }
}
