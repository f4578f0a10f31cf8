package io.jumpmq.app;

import io.jumpmq.cluster.ClusterTimeouts;
import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.config.Address;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Option;
import io.jumpmq.config.Settings;
import io.jumpmq.transport.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What makes a node one of a cluster.
 *
 * @param listen where it listens for other nodes
 * @param host under which name they find it
 * @param secret what all of them know; null: certificates alone prove who belongs to it
 * @param tls the files that links use TLS with; null: they are plain
 * @param contacts nodes to ask when it is new; empty: it is the first, or their name is unknown
 * @param founds whether it founds the cluster when none of them knows one
 * @param pausesInMinority whether clients are turned away while too few nodes are reached
 * @param awaitsAll whether changes are answered when all live nodes have made them, unless somebody wants it otherwise
 * @param spreadsQueues whether new queues are at home where the fewest are, unless somebody wants it otherwise
 */
record ClusterSettings(
        InetSocketAddress listen,
        String host,
        @Nullable ClusterSecret secret,
        @Nullable TlsFiles tls,
        List<InetSocketAddress> contacts,
        boolean founds,
        boolean pausesInMinority,
        boolean awaitsAll,
        boolean spreadsQueues,
        ClusterTimeouts timeouts) {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");
    private static final int SAFE_LENGTH = 16;
    private static final int DEFAULT_PORT = 25_672;
    private static final String LOCALHOST = "localhost";
    private static final String EVERYWHERE = "0.0.0.0";

    /** In PEM. */
    record TlsFiles(Path certificates, Path key, Path authorities) {}

    /**
     * What the settings want; null: a node on its own.
     *
     * @param address that all ports are at; null: each has its own
     * @param nodeName with the machine's name behind it
     * @throws IllegalArgumentException when settings do not fit together; the message says what to do
     */
    static @Nullable ClusterSettings of(
            Settings settings, Map<String, String> environment, @Nullable String address, String nodeName) {
        boolean hasSecret =
                settings.isSet(ClusterOptions.SECRET_FILE) || environment.containsKey(ClusterOptions.SECRET_VARIABLE);
        boolean looksForOthers = settings.isSet(ClusterOptions.JOIN)
                || settings.isSet(ClusterOptions.NODES)
                || settings.isSet(ClusterOptions.DNS_NAME);
        Address port = settings.find(ClusterOptions.PORT).orElse(new Address("", DEFAULT_PORT));
        TlsFiles tls = tls(settings);
        if (!hasSecret && tls == null && !looksForOthers && !settings.isSet(ClusterOptions.PORT)) {
            return null;
        } else if (port.isNone()) {
            if (looksForOthers) {
                throw new IllegalArgumentException(
                        "cluster.port = none, and this node is to join others: they have to reach it,"
                                + " too, so give it a port, or take out what names the others");
            }
            return null;
        }
        hasSecret |= tls == null && environment.containsKey(ClusterOptions.COOKIE_VARIABLE);
        if (!hasSecret && tls == null) {
            throw new IllegalArgumentException(
                    "a node of a cluster has to prove that it belongs there: say --cluster-secret-file"
                            + " FILE, with the same secret on all nodes (the first one makes it), or set cluster.ssl_options.certfile,"
                            + " .keyfile and .cacertfile; or take out " + reasons(settings) + " for a node on its own");
        }
        String bound = address != null ? address : port.host().isEmpty() ? EVERYWHERE : port.host();
        InetSocketAddress listen = new InetSocketAddress(bound, port.port());
        Seeds seeds = seeds(settings, nodeName, listen);
        return new ClusterSettings(
                listen,
                settings.find(ClusterOptions.HOST).orElse(bound.equals(EVERYWHERE) ? hostOf(nodeName) : bound),
                hasSecret ? secret(settings, environment, seeds.founds) : null,
                tls,
                seeds.contacts,
                seeds.founds,
                pauses(settings),
                settings.get(ClusterOptions.AWAIT).equals("all"),
                spreads(settings),
                timeouts(settings));
    }

    private static String reasons(Settings settings) {
        return String.join(
                ", ",
                Stream.<Option<?>>of(
                                ClusterOptions.PORT, ClusterOptions.JOIN, ClusterOptions.NODES, ClusterOptions.DNS_NAME)
                        .filter(settings::isSet)
                        .map(Option::key)
                        .toList());
    }

    private static @Nullable TlsFiles tls(Settings settings) {
        List<Option<String>> files =
                List.of(ClusterOptions.CERTIFICATES, ClusterOptions.KEY, ClusterOptions.AUTHORITIES);
        List<Path> given = files.stream()
                .flatMap(file -> settings.find(file).stream())
                .map(Path::of)
                .toList();
        if (given.isEmpty()) {
            return null;
        } else if (given.size() < files.size()) {
            throw new IllegalArgumentException("links between nodes with TLS need all of "
                    + String.join(", ", files.stream().map(Option::key).toList()));
        }
        return new TlsFiles(given.get(0), given.get(1), given.get(2));
    }

    private static ClusterSecret secret(Settings settings, Map<String, String> environment, boolean isFirst) {
        String text = environment.get(ClusterOptions.SECRET_VARIABLE);
        String file = settings.find(ClusterOptions.SECRET_FILE).orElse(null);
        if (text != null && file != null) {
            throw new IllegalArgumentException(
                    "both " + ClusterOptions.SECRET_VARIABLE + " and cluster.secret_file are set: only one can hold");
        }
        if (text == null && file == null) {
            text = environment.get(ClusterOptions.COOKIE_VARIABLE);
        }
        ClusterSecret secret =
                text != null ? ClusterSecret.of(text) : new SecretFile(Path.of(String.valueOf(file))).read(isFirst);
        if (secret.length() < SAFE_LENGTH) {
            LOG.warn(
                    "The cluster's secret is short: whoever hears two nodes greet each other could find it by trying. Use {}"
                            + " random characters or more",
                    SAFE_LENGTH);
        }
        return secret;
    }

    private static boolean pauses(Settings settings) {
        return settings.isSet(ClusterOptions.MINORITY)
                ? settings.get(ClusterOptions.MINORITY).equals("pause")
                : settings.find(ClusterOptions.PARTITIONS)
                        .filter("pause_minority"::equals)
                        .isPresent();
    }

    private static boolean spreads(Settings settings) {
        return settings.find(ClusterOptions.LEADER_LOCATOR)
                .or(() -> settings.find(ClusterOptions.MASTER_LOCATOR))
                .filter(locator -> !locator.equals("client-local"))
                .isPresent();
    }

    private static ClusterTimeouts timeouts(Settings settings) {
        boolean awaitsOnlySelf = settings.isSet(ClusterOptions.AWAIT)
                && settings.get(ClusterOptions.AWAIT).equals("self");
        return new ClusterTimeouts(
                settings.find(ClusterOptions.PROPAGATION_TIMEOUT)
                        .map(Integer::longValue)
                        .orElse(awaitsOnlySelf ? 0 : ClusterTimeouts.DEFAULT.propagationMillis()),
                settings.get(ClusterOptions.EXCLUSIVE_QUEUE_TIMEOUT));
    }

    /** Reads the files for TLS; null: links are plain. */
    @Nullable SSLContext tlsContext() throws IOException {
        return tls == null
                ? null
                : Tls.load(tls.certificates(), tls.key(), tls.authorities(), true, true)
                        .context();
    }

    /** The same for a node that joins the cluster of that one, whatever it was to do before. */
    ClusterSettings joining(String contact) {
        return new ClusterSettings(
                listen,
                host,
                secret,
                tls,
                List.of(contact("contact", contact, listen.getPort())),
                false,
                pausesInMinority,
                awaitsAll,
                spreadsQueues,
                timeouts);
    }

    // Whom a new node asks.

    private record Seeds(List<InetSocketAddress> contacts, boolean founds) {}

    private static Seeds seeds(Settings settings, String nodeName, InetSocketAddress listen) {
        int port = listen.getPort();
        if (settings.isSet(ClusterOptions.JOIN)) {
            return new Seeds(
                    Arrays.stream(settings.get(ClusterOptions.JOIN).split(",", -1))
                            .map(text -> contact(ClusterOptions.JOIN.key(), text.strip(), port))
                            .toList(),
                    false);
        }
        boolean byName = settings.get(ClusterOptions.DISCOVERY).equals("dns");
        if (byName && settings.find(ClusterOptions.DNS_NAME).isPresent()) {
            return resolved(settings.get(ClusterOptions.DNS_NAME), listen);
        }
        List<String> nodes = settings.members(ClusterOptions.NODES).values().stream()
                .distinct()
                .sorted()
                .toList();
        return byName || nodes.isEmpty() ? new Seeds(List.of(), true) : listed(nodes, nodeName, port);
    }

    private static Seeds listed(List<String> nodes, String nodeName, int port) {
        String self = nodes.stream()
                .filter(node -> node.equals(nodeName) || node.startsWith(nodeName + ":"))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("this node is " + nodeName + ", which is not among "
                        + ClusterOptions.NODES.key() + ": " + String.join(", ", nodes)
                        + ". Set nodename, or name it there"));
        return new Seeds(
                nodes.stream()
                        .filter(node -> !node.equals(self))
                        .map(node -> contact(ClusterOptions.NODES.key(), node.substring(node.indexOf('@') + 1), port))
                        .toList(),
                nodes.get(0).equals(self));
    }

    private static Seeds resolved(String name, InetSocketAddress listen) {
        try {
            List<InetAddress> all = Arrays.stream(InetAddress.getAllByName(name))
                    .sorted(Comparator.comparing(InetAddress::getHostAddress))
                    .toList();
            List<InetAddress> others =
                    all.stream().filter(address -> !isOurs(address, listen)).toList();
            // Without the name, which would be looked up again.
            return new Seeds(
                    others.stream()
                            .map(InetAddress::getHostAddress)
                            .map(address -> InetSocketAddress.createUnresolved(address, listen.getPort()))
                            .toList(),
                    isOurs(all.get(0), listen));
        } catch (UnknownHostException e) {
            LOG.warn("{} = {}: there is no such name, or not yet", ClusterOptions.DNS_NAME.key(), name);
            return new Seeds(List.of(), false); // A member knows the others without it.
        }
    }

    /** A machine may have several nodes, each at an address of its own. */
    private static boolean isOurs(InetAddress address, InetSocketAddress listen) {
        InetAddress bound = listen.getAddress();
        if (bound != null && !bound.isAnyLocalAddress()) {
            return bound.equals(address);
        }
        try {
            return NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /** HOST:PORT, or a host whose port is as ours. */
    private static InetSocketAddress contact(String key, String text, int port) {
        int colon = text.lastIndexOf(':');
        boolean hasPort = colon > 0 && !text.endsWith("]");
        String host = hasPort ? text.substring(0, colon) : text;
        try {
            int number = hasPort ? Integer.parseInt(text.substring(colon + 1)) : port;
            if (!host.isEmpty() && number > 0) {
                return InetSocketAddress.createUnresolved(host.replaceAll("[\\[\\]]", ""), number);
            }
        } catch (IllegalArgumentException e) {
            // Said below.
        }
        throw new IllegalArgumentException(
                key + " = " + text + ": it must be HOST:PORT, with the cluster port of a node");
    }

    /** The machine's name: the part of the node's behind the @, if it has one. Where nobody knows it, all nodes are on this machine. */
    private static String hostOf(String nodeName) {
        if (nodeName.contains("@")) {
            return nodeName.substring(nodeName.indexOf('@') + 1);
        }
        String host = NodeName.hostName();
        return new InetSocketAddress(host, 0).isUnresolved() ? LOCALHOST : host;
    }
}
