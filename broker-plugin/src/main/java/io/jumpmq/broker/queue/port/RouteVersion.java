package io.jumpmq.broker.queue.port;

/**
 * The version of the catalog by which a publish was routed to one queue, so that an outdated route can be refused.
 *
 * @param epoch if the message passed an ordered ring, the sequence number of the last change of such a ring that moved
 *     keys to or from the queue, according to that catalog (the queue's epoch); else {@link #CURRENT}
 * @param routedAt the index of the last entry of the catalog's log that the router had applied, or {@link #CURRENT} or
 *     {@link #STALE}
 * @param round identifies a series of publishes from a router's loop that must stay in order. Once a node has refused
 *     one of them, it refuses all later ones
 */
public record RouteVersion(long epoch, long routedAt, long round) {
    /** The route needs no check. */
    public static final long CURRENT = Long.MAX_VALUE;

    /**
     * The {@code routedAt} of a publish that must be refused, because an earlier publish with the same {@code round}
     * was refused. Otherwise, if it were resent after a failover, the new leader could accept it ahead of that earlier
     * one.
     */
    public static final long STALE = -1;

    /** The {@code round} of publishes that come from a node, and not from a router. */
    public static final long NO_ROUND = 0;

    /** The version of a publish that cannot be routed again. */
    public static final RouteVersion NONE = new RouteVersion(CURRENT, CURRENT, NO_ROUND);
}
