package io.jumpmq.broker.heap;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The connections that administrators have opened beyond their part of the reserve. Their number is limited, because the
 * application that leaks connections may be logged in as an administrator. A further login therefore closes the oldest of
 * them from the client that has the most. Thread-safe.
 */
final class SpareConnections {
    static final int MOST = 16;

    /** @param client the same for all connections of one user from one host */
    private record Spare(Object client, Runnable close) {}

    /** The oldest comes first. */
    private final Map<ConnectionObjects, Spare> open = new LinkedHashMap<>();

    /** @param close asks the connection to close, without waiting for that */
    synchronized void add(ConnectionObjects connection, Object client, Runnable close) {
        if (open.size() == MOST) {
            ConnectionObjects displaced = open.keySet().stream()
                    .reduce((older, newer) -> countOfItsClient(newer) > countOfItsClient(older) ? newer : older)
                    .orElseThrow();
            Objects.requireNonNull(open.remove(displaced)).close.run();
        }
        open.put(connection, new Spare(client, close));
    }

    private int countOfItsClient(ConnectionObjects connection) {
        return Collections.frequency(
                open.values().stream().map(Spare::client).toList(),
                Objects.requireNonNull(open.get(connection)).client);
    }

    synchronized boolean contains(ConnectionObjects connection) {
        return open.containsKey(connection);
    }

    synchronized void remove(ConnectionObjects connection) {
        open.remove(connection);
    }

    /** Makes them ordinary connections, which no login closes. */
    synchronized void clear() {
        open.clear();
    }
}
