package io.jumpmq.broker.fence;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;

/** The copy of the catalog by which this node or router routes messages. Any thread may use it. */
public interface RouteSource {
    /** The {@link #version} while a change is partly applied. */
    long CHANGING = -1;

    /**
     * The catalog's routing version. A {@link Route} is valid if this still equals the route's version after the route
     * was computed.
     */
    long version();

    /**
     * Whether this copy of the catalog may lack a change that a client has already seen confirmed, as on a router.
     * Queues must then check every route.
     */
    boolean mayLag();

    /**
     * The log index to send as {@code RouteVersion.routedAt}. Read it before the {@link #version} that validates a
     * route.
     */
    long index();

    /** Returns a new id for a series of publishes that must stay in order; see {@code RouteVersion.round}. */
    long nextRound();

    /**
     * Brings the catalog up to date. {@code done} receives false if this process is cut off from its cluster.
     *
     * @param outdated the version by which a route was refused, or could not be found
     */
    void catchUp(Loop from, long outdated, Receiver<Boolean> done);
}
