package io.jumpmq.app;

import io.jumpmq.config.Options;
import io.jumpmq.management.node.Node;
import io.jumpmq.transport.Tls;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An address to listen on, and the service that it offers.
 *
 * @param tls null without TLS
 */
record Listener(
        Service service,
        InetSocketAddress address,
        @Nullable Tls tls) {
    /** The services that a listener can offer. */
    enum Service {
        AMQP("amqp", "amqp/ssl", Options.NO_TCP.key(), Options.NO_TLS.key()),
        MANAGEMENT(
                "http",
                "https",
                Options.MANAGEMENT.port().key(),
                Options.MANAGEMENT.tlsPort().key()),
        PROMETHEUS(
                "http/prometheus",
                "https/prometheus",
                Options.PROMETHEUS.port().key(),
                Options.PROMETHEUS.tlsPort().key());

        private final String plain;
        private final String secured;
        private final String plainKey;
        private final String securedKey;

        Service(String plain, String secured, String plainKey, String securedKey) {
            this.plain = plain;
            this.secured = secured;
            this.plainKey = plainKey;
            this.securedKey = securedKey;
        }
    }

    /**
     * Checks that the address can be bound, before anything else starts.
     *
     * @throws IOException naming the setting, if it cannot
     */
    void requireFree() throws IOException {
        boolean isIpv6 = address.getAddress() instanceof Inet6Address;
        try (ServerSocketChannel probe =
                ServerSocketChannel.open(isIpv6 ? StandardProtocolFamily.INET6 : StandardProtocolFamily.INET)) {
            probe.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address);
        } catch (IOException | UnresolvedAddressException e) {
            String key = tls == null ? service.plainKey : service.securedKey;
            throw new IOException(
                    "cannot listen on " + address.getHostString() + ":" + address.getPort() + " (" + key + "): "
                            + (e instanceof IOException ? e.getMessage() : "unknown host"),
                    e);
        }
    }

    /** RabbitMQ's name for the listener's protocol. */
    String protocol() {
        return tls == null ? service.plain : service.secured;
    }

    /** A copy with the port that was actually bound. */
    Listener at(int port) {
        return new Listener(service, new InetSocketAddress(address.getAddress(), port), tls);
    }

    /** The listener as the management API shows it. */
    Node.Listener managed() {
        return new Node.Listener(
                protocol(),
                address.getHostString(),
                address.getPort(),
                tls == null ? null : managed(tls.certificates()),
                tls == null || tls.authorities() == null ? null : managed(tls.authorities()));
    }

    /** The chain of a TLS configuration, and then its CAs. */
    static List<Node.Certificates> certificates(@Nullable Tls tls) {
        return tls == null
                ? List.of()
                : Stream.of(tls.certificates(), tls.authorities())
                        .filter(Objects::nonNull)
                        .map(Listener::managed)
                        .toList();
    }

    private static Node.Certificates managed(Tls.Chain chain) {
        return new Node.Certificates(chain.file(), chain.certificates());
    }

    /** The listener's text in the startup banner. */
    String described() {
        return described(HttpPaths.DEFAULT);
    }

    String described(HttpPaths paths) {
        String at = address.getHostString() + ":" + address.getPort();
        String url = (tls == null ? "http://" : "https://") + at;
        return switch (service) {
            case AMQP -> (tls == null ? "AMQP on " : "with TLS on ") + at;
            case MANAGEMENT -> "management on " + url + paths.management();
            case PROMETHEUS ->
                "metrics on " + url + (paths.metrics().equals(HttpPaths.DEFAULT.metrics()) ? "" : paths.metrics());
        };
    }
}
