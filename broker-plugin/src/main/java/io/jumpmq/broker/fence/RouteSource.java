package io.jumpmq.broker.fence;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;

/** The catalog by which this process routes. Any thread. */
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

    /** A new {@code RouteVersion.round}. */
    long nextRound();

    /**
     * Brings the catalog up to date. The loop receives false if this process is cut off from its cluster.
     *
     * @param outdated the version that has proved insufficient
     */
    void catchUp(Loop from, long outdated, Receiver<Boolean> done);
}
