package io.jumpmq.broker.fence;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;

/** The catalog by which this process routes. Any thread. */
public interface RouteSource {
    /** The {@link #version} while a change is partly applied. */
    long CHANGING = -1;

    /** A {@link Route} is valid if it has this version after it was found. */
    long version();

    /** Whether the catalog may lack a change that has been answered, as a router's may. Then every route needs a check. */
    boolean mayLag();

    /** See {@code RouteVersion.routedAt}. To be read before the {@link #version} that validates a route. */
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
