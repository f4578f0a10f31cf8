package io.jumpmq.broker.fence;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;

/** The copy of the catalog by which this node or router routes messages. Any thread may use it. */
public interface RouteSource {
    /** The {@link #version} while a change is partly applied. */
    long CHANGING = -1;

    /**
     * A number that changes whenever a catalog change affects routing. To be sure that a {@link Route} is valid, read
     * this again after computing the route, and compare it with the route's version.
     */
    long version();

    /**
     * Whether this copy of the catalog may lack a change that a client has already seen confirmed, as on a router.
     * Queues must then check every route.
     */
    boolean mayLag();

    /**
     * The index of the last entry of the catalog's log that this copy has applied, to be sent as {@code
     * RouteVersion.routedAt}. Read it before the call of {@link #version} that validates the route.
     */
    long index();

    /** Returns a new id for a series of publishes that must stay in order; see {@code RouteVersion.round}. */
    long nextRound();

    /** Runs an action on the calling loop once the change that makes the {@link #version} {@link #CHANGING} is applied. */
    void afterChange(Loop from, Runnable then);

    /**
     * Brings this copy of the catalog up to date. {@code done} receives false if this process is cut off from its
     * cluster, or if a node's routes have not changed within a timeout.
     *
     * @param outdated the {@link #version} that gave a route which a queue refused, or that gave no route
     */
    void catchUp(Loop from, long outdated, Receiver<Boolean> done);
}
