package io.jumpmq.broker.queue.elastic.turns;

/** Counts the turns that one of several competitors has missed, while the others used all that a limit allows. */
final class MissedTurns {
    private long deliveriesBefore;
    private boolean isRestarted;

    /** The competitor has had a turn, or begins to wait for one, when all together have had this many deliveries. */
    void restart(long deliveries) {
        deliveriesBefore = deliveries;
        isRestarted = true;
    }

    /** Returns the number of missed turns; 0 unless the competitor has waited ever since the previous call. */
    long sample(long deliveries, int competitors) {
        long missed = isRestarted ? 0 : (deliveries - deliveriesBefore) / Math.max(1, competitors);
        isRestarted = false;
        return missed;
    }
}
