package io.jumpmq.management.http;

import io.undertow.server.HttpServerExchange;
import io.undertow.server.protocol.http.HttpServerConnection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xnio.ChannelListener;
import org.xnio.IoUtils;
import org.xnio.StreamConnection;

/**
 * Limits the number of connections of all HTTP servers, and closes those that are too slow.
 *
 * <p>A connection is a <i>stranger</i> while it has no authenticated request in progress. At the limit, a new
 * connection replaces the one that has been a stranger for longest. An attacker who opens sockets and sends nothing, or
 * sends slowly, therefore cannot lock out a real client, which authenticates within milliseconds. TLS sockets count
 * from the moment they are accepted.
 */
public final class HttpConnections {

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.management");

    private final int maxSockets;
    private final LongSupplier nowMillis;
    private final Set<StreamConnection> strangers = new LinkedHashSet<>();

    /**
     * The connections that have not yet completed their TLS handshake and sent the headers of their first request, each
     * with the time at which it was accepted.
     */
    private final Map<StreamConnection, Long> newcomers = new LinkedHashMap<>();

    private final Set<StreamConnection> known = new HashSet<>();
    private final Set<HttpTransfer> transfers = new HashSet<>();
    private boolean full;

    HttpConnections(int maxSockets, LongSupplier nowMillis) {
        this.maxSockets = maxSockets;
        this.nowMillis = nowMillis;
    }

    /** A listener that passes an admitted connection to {@code next}, and closes any other. */
    ChannelListener<StreamConnection> admitting(ChannelListener<StreamConnection> next) {
        return connection -> {
            if (admit(connection)) {
                next.handleEvent(connection);
            } else {
                IoUtils.safeClose(connection);
            }
        };
    }

    private synchronized boolean admit(StreamConnection connection) {
        if (strangers.size() + known.size() >= maxSockets) {
            forgetClosed();
        }
        if (strangers.size() + known.size() >= maxSockets && !makeRoom()) {
            return false;
        }
        strangers.add(connection);
        newcomers.put(connection, nowMillis.getAsLong());
        return true;
    }

    private boolean makeRoom() {
        if (!full) {
            full = true;
            LOG.warn("HTTP connection limit of {} reached; closing the oldest unauthenticated connections", maxSockets);
        }
        if (strangers.isEmpty()) {
            return false;
        }
        StreamConnection eldest = strangers.iterator().next();
        strangers.remove(eldest);
        IoUtils.safeClose(eldest);
        return true;
    }

    /** Starts to track a request whose headers have arrived. */
    synchronized void begin(HttpServerExchange exchange, HttpMemory memory) {
        HttpTransfer transfer = HttpTransfer.begin(exchange, memory, nowMillis.getAsLong());
        transfers.add(transfer);
        newcomers.remove(connection(exchange));
        exchange.addExchangeCompleteListener((over, next) -> {
            end(transfer);
            next.proceed();
        });
    }

    /** Marks a request as authenticated, which protects its connection from being replaced. */
    public synchronized void loggedIn(HttpServerExchange exchange) {
        StreamConnection connection = connection(exchange);
        if (strangers.remove(connection)) {
            known.add(connection);
        }
    }

    private synchronized void end(HttpTransfer transfer) {
        transfer.release();
        transfers.remove(transfer);
        StreamConnection connection = connection(transfer.exchange());
        if (known.remove(connection) || strangers.remove(connection)) {
            strangers.add(connection); // Moves it to the end, as the newest stranger.
        }
    }

    private static StreamConnection connection(HttpServerExchange exchange) {
        return ((HttpServerConnection) exchange.getConnection()).getChannel();
    }

    /** Closes the connections that are too slow. Call it about once a second, on the I/O thread. */
    synchronized void tick() {
        forgetClosed();
        full = strangers.size() + known.size() >= maxSockets;
        long now = nowMillis.getAsLong();
        newcomers.forEach((connection, since) -> {
            if (now - since > HttpThreads.SLOWEST_HEAD_MILLIS) {
                IoUtils.safeClose(connection);
            }
        });
        for (HttpTransfer transfer : Set.copyOf(transfers)) {
            if (!transfer.exchange().getConnection().isOpen()) {
                end(transfer);
            } else if (transfer.isTooSlow(now)) {
                LOG.info(
                        "{} {} from {} aborted: the client is too slow",
                        transfer.exchange().getRequestMethod(),
                        transfer.exchange().getRequestPath(),
                        transfer.exchange().getSourceAddress());
                IoUtils.safeClose(transfer.exchange().getConnection());
                end(transfer);
            }
        }
    }

    /** Closes all connections. Call it on the I/O thread. */
    synchronized void closeAll() {
        Stream.concat(strangers.stream(), known.stream()).toList().forEach(IoUtils::safeClose);
    }

    private void forgetClosed() {
        strangers.removeIf(connection -> !connection.isOpen());
        known.removeIf(connection -> !connection.isOpen());
        newcomers.keySet().removeIf(connection -> !connection.isOpen());
    }
}
