package io.jumpmq.session;

import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.value.FieldTable;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of an open connection, for the management API.
 *
 * @param protocol the protocol's name as RabbitMQ reports it
 */
public record ConnectionInfo(
        ConnectionId id,
        String protocol,
        String user,
        String vhost,
        String mechanism,
        FieldTable clientProperties,
        int frameMaxBytes,
        int channelMax,
        int heartbeatSeconds,
        long connectedAtMillis,
        State state,
        Socket socket,
        List<ChannelInfo> channels) {

    private static final int MAX_SHORT_NAME = 255;

    /** The connection's flow-control state, with RabbitMQ's names. */
    public enum State {
        RUNNING,
        /** The connection is waiting for a queue's credit, or did so within the last second. */
        FLOW,
        /** A memory or disk alarm blocks the connection's publishes. */
        BLOCKED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The addresses and traffic counters of the connection's socket.
     *
     * @param tls null without TLS
     * @param reads the number of reads from the socket
     * @param writes the number of writes to the socket
     */
    public record Socket(
            InetSocketAddress peer,
            InetSocketAddress local,
            @Nullable Tls tls,
            long receivedBytes,
            long reads,
            long sentBytes,
            long writes) {
        /** The connection's name in RabbitMQ's form: {@code peer -> local}. */
        public String name() {
            return name(peer, local);
        }

        /** The client's host and port. */
        public String peerAddress() {
            return text(peer);
        }

        /** Builds the name of a connection from its two addresses. */
        public static String name(InetSocketAddress peer, InetSocketAddress local) {
            return text(peer) + " -> " + text(local);
        }

        private static String text(InetSocketAddress address) {
            String host = address.getAddress().getHostAddress();
            return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
        }
    }

    /**
     * The TLS details of a connection.
     *
     * @param certificate the client's certificate; null if it presented none
     */
    public record Tls(
            String protocol, String cipher, @Nullable X509Certificate certificate) {}

    public String name() {
        return socket.name();
    }

    /** The connection name that the client provided, or null. */
    public @Nullable String clientName() {
        return clientName(clientProperties);
    }

    /** The first 255 characters of the connection name in these client properties, for reports that repeat it; or null. */
    public static @Nullable String shortClientName(FieldTable clientProperties) {
        String name = clientName(clientProperties);
        return name == null || name.codePointCount(0, name.length()) <= MAX_SHORT_NAME
                ? name
                : name.substring(0, name.offsetByCodePoints(0, MAX_SHORT_NAME));
    }

    /** The connection name in these client properties, or null. */
    public static @Nullable String clientName(FieldTable clientProperties) {
        return clientProperties.text("connection_name");
    }
}
