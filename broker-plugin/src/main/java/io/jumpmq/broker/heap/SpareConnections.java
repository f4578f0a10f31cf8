package io.jumpmq.broker.heap;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The connections of administrators that an exhausted heap still serves. Their number is limited, because the application
 * that leaks connections may be logged in as an administrator. A further one therefore closes the oldest of them from the
 * client that has the most. Thread-safe.
 */
final class SpareConnections {
    private static final int MOST = 16;

    /** What one connection's channels, consumers and links may take. It is enough for a tool. */
    private static final long MOST_BYTES = 16_000;

    private static final String DISPLACED =
            "not enough memory: the heap is full, and this connection was closed to make room"
                    + " for another administrator's login. Delete or close the objects that 'jumpmq problems' names";

    /**
     * An administrator's login.
     *
     * @param client the same for all connections of one user from one host
     * @param close asks the connection to close, without waiting for that
     */
    record Login(Object client, Consumer<String> close) {}

    /** The oldest comes first. */
    private final Map<ConnectionObjects, Login> open = new LinkedHashMap<>();

    /** Returns whether a connection may have one more object. If so, it is a spare connection from then on. */
    synchronized boolean admit(ConnectionObjects connection) {
        Login login = connection.administrator();
        if (login == null || connection.typicalBytes() >= MOST_BYTES) {
            return false;
        }
        if (open.size() == MOST && !open.containsKey(connection)) {
            Map.Entry<ConnectionObjects, Login> displaced = open.entrySet().stream()
                    .reduce((older, newer) -> countOf(newer.getValue()) > countOf(older.getValue()) ? newer : older)
                    .orElseThrow();
            displaced.getValue().close.accept(DISPLACED);
            open.remove(displaced.getKey());
        }
        open.put(connection, login);
        return true;
    }

    private long countOf(Login login) {
        return open.values().stream()
                .filter(other -> other.client.equals(login.client))
                .count();
    }

    synchronized void remove(ConnectionObjects connection) {
        open.remove(connection);
    }

    /** Makes them ordinary connections, which no login closes. */
    synchronized void clear() {
        open.clear();
    }
}
