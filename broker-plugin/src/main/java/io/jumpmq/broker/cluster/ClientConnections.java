package io.jumpmq.broker.cluster;

import io.jumpmq.broker.node.ConnectionId;

/** Lets the cluster's code check and close this node's client connections. Any thread may call it. */
public interface ClientConnections {
    /** Whether its socket is still open. */
    boolean isOpen(ConnectionId connection);

    /** Closes it with CONNECTION_FORCED (320), if it is open. */
    void close(ConnectionId connection, String reason);
}
