package io.jumpmq.app;

import io.jumpmq.app.startup.TlsLoader;
import io.jumpmq.config.Address;
import io.jumpmq.config.HttpOptions;
import io.jumpmq.config.Option;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import io.jumpmq.config.TlsOptions;
import io.jumpmq.transport.Tls;
import io.jumpmq.transport.TlsSettings.ClientCertificate;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives a broker's listeners from its settings.
 *
 * @param host the address for all listeners, with the ports from the settings; null if each listener has its own
 *     address
 */
record ListenerSettings(Settings settings, @Nullable String host) {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final String EVERYWHERE = "0.0.0.0";

    /**
     * All configured listeners, starting with plain AMQP.
     *
     * @throws IllegalArgumentException if a listener's settings are invalid; it names the key, and the file if there is
     *     one
     */
    List<Listener> wanted() {
        return Stream.of(Listener.Service.values())
                .flatMap(service -> wanted(service).stream())
                .toList();
    }

    /** The configured listeners of one service. */
    List<Listener> wanted(Listener.Service service) {
        return switch (service) {
            case AMQP -> amqp();
            case MANAGEMENT -> http(service, Options.MANAGEMENT);
            case PROMETHEUS -> http(service, Options.PROMETHEUS);
        };
    }

    private List<Listener> amqp() {
        List<Listener> wanted = new ArrayList<>();
        for (Address address : addresses(Options.NO_TCP, Options.TCP, Options.MORE_TCP)) {
            wanted.add(new Listener(Listener.Service.AMQP, socket(address), null));
        }
        List<Address> secured = addresses(Options.NO_TLS, Options.TLS, Options.MORE_TLS);
        if (!secured.isEmpty()) {
            Tls tls = tls(Options.TLS, Options.TLS_OPTIONS);
            secured.forEach(address -> wanted.add(new Listener(Listener.Service.AMQP, socket(address), tls)));
        }
        return wanted;
    }

    /**
     * The addresses of one kind of listener. Listeners with their own names in the settings ({@code more}) replace the
     * default one ({@code first}), unless that is set explicitly too.
     */
    private List<Address> addresses(Option<String> none, Option<Address> first, Option<Address> more) {
        if (settings.find(none).isPresent()) {
            return List.of();
        }
        List<Address> all = new ArrayList<>();
        if (settings.isSet(first) || settings.members(more).isEmpty()) {
            all.add(settings.get(first));
        }
        all.addAll(settings.members(more).values());
        all.removeIf(Address::isNone);
        return all;
    }

    /**
     * The listeners of an HTTP service. A TLS listener replaces the plain one, unless the plain one is configured
     * explicitly.
     */
    private List<Listener> http(Listener.Service service, HttpOptions options) {
        List<Listener> wanted = new ArrayList<>();
        boolean isSecured = isWanted(options.tlsPort())
                && (settings.isSet(options.tlsPort())
                        || settings.isSet(options.tls().certificates()));
        boolean isConfigured = settings.isSet(options.port()) || (host == null && settings.isSet(options.host()));
        if (isWanted(options.port()) && (isConfigured || !isSecured)) {
            wanted.add(new Listener(service, socket(options.port(), options.host()), null));
        }
        if (isSecured) {
            Tls tls = tls(options.tlsPort(), options.tls());
            wanted.add(new Listener(service, socket(options.tlsPort(), options.tlsHost()), tls));
        }
        return wanted;
    }

    private boolean isWanted(Option<Address> port) {
        return !settings.get(port).isNone();
    }

    private InetSocketAddress socket(Option<Address> port, Option<String> own) {
        Address address = settings.get(port);
        String name = settings.find(own).orElse(null);
        return host != null || name == null ? socket(address) : resolved(own.key(), name, address.port());
    }

    private InetSocketAddress socket(Address address) {
        return host == null
                ? new InetSocketAddress(address.host().isEmpty() ? EVERYWHERE : address.host(), address.port())
                : resolved("--host", host, address.port());
    }

    private static InetSocketAddress resolved(String key, String name, int port) {
        InetSocketAddress socket = new InetSocketAddress(name, port);
        if (socket.isUnresolved()) {
            throw new IllegalArgumentException(key + " = " + name + ": unknown host");
        }
        return socket;
    }

    private Tls tls(Option<Address> port, TlsOptions options) {
        if (!settings.isSet(options.certificates()) || !settings.isSet(options.key())) {
            throw new IllegalArgumentException(port.key() + " needs "
                    + options.certificates().key() + " and " + options.key().key());
        }
        if (options.verifies(settings)) {
            checkVerification(options);
        }
        ClientCertificate clients = ClientCertificate.of(options.verifies(settings), settings.get(options.require()));
        return TlsLoader.load(settings, options.files(), options.tuning(), clients);
    }

    /**
     * Refuses clients' renegotiations if any listener's settings ask for that. Java has only one switch for the whole process,
     * and reads it at the first TLS handshake.
     */
    static void limitRenegotiation(Settings settings) {
        if (Stream.of(Options.TLS_OPTIONS, Options.MANAGEMENT.tls(), Options.PROMETHEUS.tls())
                .anyMatch(tls -> !settings.get(tls.renegotiation()))) {
            System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
        }
    }

    private void checkVerification(TlsOptions options) {
        if (!settings.isSet(options.authorities())) {
            throw new IllegalArgumentException(options.verify().key() + " = verify_peer needs "
                    + options.authorities().key() + ". To trust every public CA, set it to the system's bundle, such as"
                    + " /etc/ssl/certs/ca-certificates.crt");
        }
        if (!settings.isSet(options.require())) {
            LOG.warn(
                    "{} = verify_peer refuses clients without a certificate. Set {} = false to admit them, "
                            + "or true to silence this warning",
                    options.verify().key(),
                    options.require().key());
        }
    }
}
