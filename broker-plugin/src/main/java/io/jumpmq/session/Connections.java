package io.jumpmq.session;

import io.jumpmq.broker.loop.Loop;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The open connections of a node. Thread-safe. */
public final class Connections {
    private final Set<Live> all = ConcurrentHashMap.newKeySet();
    private final ConnectionLimit limit;

    public Connections(ConnectionLimit limit) {
        this.limit = limit;
    }

    public ConnectionLimit limit() {
        return limit;
    }

    /** An open connection. */
    public interface Live {
        /** The event loop that owns the connection. */
        Loop loop();

        /** Returns a snapshot, or null if the connection has just closed. Must be called on the connection's loop. */
        @Nullable ConnectionInfo describe();

        /** See {@link Connection#unsettled}. Must be called on the connection's loop. */
        default List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
            return List.of();
        }

        /** Closes the connection and sends the reason to its client. May be called from any thread. */
        void shutDown(String reason);
    }

    public void add(Live connection) {
        all.add(connection);
    }

    /** Removes a connection, and returns whether it was registered. */
    public boolean remove(Live connection) {
        return all.remove(connection);
    }

    /** A read-only view of the open connections. */
    public Collection<Live> all() {
        return Collections.unmodifiableSet(all);
    }
}
