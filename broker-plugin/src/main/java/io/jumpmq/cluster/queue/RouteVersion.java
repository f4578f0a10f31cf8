package io.jumpmq.cluster.queue;

/** What one loop of a router tells the nodes' {@link RouteCheck} about its publishes in flight. Belongs to that loop. */
public interface RouteVersion {
    /** They were routed by a catalog that the router fetched after it had received them. Nodes accept them unchecked. */
    long CURRENT = Long.MAX_VALUE;

    /** A node has refused one of them. Nodes refuse the others, so that none overtakes it after a failover. */
    long STALE = -1;

    /** The log entry whose catalog routes all of them as they were sent, or one of the constants. */
    long routedAt();

    /** Rises when all that nodes have refused is back on the router. */
    long round();
}
