package io.jumpmq.broker.queue.port;

/**
 * The version of the catalog by which a publish was routed to one queue, so that an outdated route can be refused.
 *
 * @param epoch if the message passed an ordered ring, the sequence number of the last change of such a ring that moved
 *     keys to or from the queue, according to that catalog (the queue's epoch); else {@link #CURRENT}
 * @param routedAt the index of the last entry of the catalog's log that the router had applied, or {@link #CURRENT} or
 *     {@link #STALE}
 * @param round identifies a series of publishes from one loop of a router, or from one transfer, that must stay in
 *     order. Once one of them is refused for its route, all later ones are refused. A queue that refuses a transfer's
 *     publish because it is full also refuses the later ones
 * @param availability for a node's transfer, the version of the nodes' availability that its sender knew; else {@link
 *     #CURRENT}. The cluster replaces a failed sender only after raising that version, so a queue that refuses older
 *     versions takes nothing more from the replaced sender
 */
public record RouteVersion(long epoch, long routedAt, long round, long availability) {
    /** The route needs no check. */
    public static final long CURRENT = Long.MAX_VALUE;

    /**
     * The {@code routedAt} of a publish that must be refused, because an earlier publish with the same {@code round}
     * was refused. Otherwise, if it were resent after a failover, the new leader could accept it ahead of that earlier
     * one.
     */
    public static final long STALE = -1;

    /** The {@code round} of the publishes of a node's clients. */
    public static final long NO_ROUND = 0;

    /** The version of a publish that cannot be routed again. */
    public static final RouteVersion NONE = new RouteVersion(CURRENT, CURRENT, NO_ROUND);

    /** The version of a publish whose sender cannot be replaced. */
    public RouteVersion(long epoch, long routedAt, long round) {
        this(epoch, routedAt, round, CURRENT);
    }

    /** Returns a copy whose {@code routedAt} is {@link #STALE}. */
    public RouteVersion asStale() {
        return new RouteVersion(epoch, STALE, round, availability);
    }
}
