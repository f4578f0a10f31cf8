package io.jumpmq.broker.cluster;

import io.jumpmq.broker.node.ConnectionId;

/** The client connections of this node, as the cluster needs them. Any thread. */
public interface ClientConnections {
    /** Whether its socket is still open. */
    boolean isOpen(ConnectionId connection);

    /** Closes it with CONNECTION_FORCED (320), if it is open. */
    void close(ConnectionId connection, String reason);
}
