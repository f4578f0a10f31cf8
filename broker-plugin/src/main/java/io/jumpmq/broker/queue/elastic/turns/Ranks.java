package io.jumpmq.broker.queue.elastic.turns;

/**
 * Ranks the lines within a {@link Lane}; the lowest goes first. A line's rank is the position of its oldest message, so
 * messages leave in about the order of the log. A line that would thus starve the others goes behind them instead: a long
 * one after each of its messages, and one whose message has failed. <i>Preferred</i> lines are ranked apart from the others,
 * in the order in which they became so.
 */
final class Ranks {
    /** Lines up to this length deliver in the order of publishing. */
    private static final int MAX_SHORT_LINE = 8;

    /**
     * Added to a position to get a rank. It grows whenever a line goes behind the others, so that messages which are
     * published later do not get ahead of that line.
     */
    private long offset;

    /** The highest position that has been the oldest of a line. */
    private long newest;

    private long lastPreferred;

    /**
     * Ranks a line whose oldest message has changed. A key works off one message at a time, so the longest lines decide
     * when a backlog ends. They are preferred, so that each keeps a delivery in flight, unless that is the only one.
     *
     * @param takesTurns false if even a long line keeps the order of publishing
     * @param others the number of unsettled deliveries of the consumers that the line is for
     */
    void rank(RankedLine line, boolean takesTurns, int others) {
        Lane lane = line.lane();
        long head = line.head();
        newest = Math.max(newest, head);
        if (lane == null || !takesTurns || line.ready() <= MAX_SHORT_LINE) {
            line.setRank(head + offset, false);
        } else if (lane.isAmongLongest(line, others) && others > 0) {
            line.setRank(nextPreferred(), true);
        } else {
            sendBehind(line);
        }
    }

    void sendBehind(RankedLine line) {
        line.setRank(newest + ++offset, false);
    }

    long nextPreferred() {
        return ++lastPreferred;
    }
}
