package io.jumpmq.broker.queue.elastic.turns;

/**
 * The virtual time of start-time fair queueing (Goyal, Vin and Cheng, 1996). Each competing tenant has a <i>start</i>, and
 * the lowest goes next. A delivery postpones its tenant's start by the tenant's cost divided by its weight.
 */
public final class FairClock {
    /** The length of a turn for a tenant with the weight 1 and messages of average cost. */
    private static final int TURN = 1 << 16;

    private long now;

    /**
     * The start of a tenant that begins to compete, and had this start before. It has saved up no turns, but goes ahead
     * of any backlog. Such tenants follow each other at a short distance, and so cannot starve a backlog.
     */
    public long enter(long start) {
        if (start > now) {
            return start;
        }
        now += TURN / 256;
        return now;
    }

    /**
     * Counts a delivery of the tenant with this start, and returns its next one.
     *
     * @param first the lowest start of all. A delivery out of turn moves the clock only so far, or the others would lose their turns
     */
    public long serve(long start, long first, TenantShare tenant) {
        now = Math.max(now + 1, Math.min(start, first));
        return Math.max(now, start)
                + (long) (TURN * tenant.cost() / tenant.rules().weight());
    }
}
