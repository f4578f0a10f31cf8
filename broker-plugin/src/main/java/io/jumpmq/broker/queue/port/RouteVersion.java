package io.jumpmq.broker.queue.port;

/**
 * The version of the catalog by which a publish was routed to one queue, so that an outdated route can be refused.
 *
 * @param epoch if the message passed an ordered ring, the queue's epoch in that catalog, which rises whenever such a
 *     ring moves keys to or from the queue; else {@link #CURRENT}
 * @param routedAt the index of the last entry of the catalog's log that the router had applied, or {@link #CURRENT} or
 *     {@link #STALE}
 * @param round identifies a series of publishes from a router's loop that must stay in order. Once a node has refused
 *     one of them, it refuses all later ones
 */
public record RouteVersion(long epoch, long routedAt, long round) {
    /** The route needs no check. */
    public static final long CURRENT = Long.MAX_VALUE;

    /**
     * The {@code routedAt} of a publish that must be refused, because an earlier one of its series was. Otherwise it
     * could overtake that one when it is resent after a failover.
     */
    public static final long STALE = -1;

    /** The {@code round} of publishes that come from a node, and not from a router. */
    public static final long NO_ROUND = 0;

    /** The version of a publish that cannot be routed again. */
    public static final RouteVersion NONE = new RouteVersion(CURRENT, CURRENT, NO_ROUND);
}
