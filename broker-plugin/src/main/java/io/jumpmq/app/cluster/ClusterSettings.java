package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.NodeName;
import io.jumpmq.app.startup.TlsLoader;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.cli.common.HostName;
import io.jumpmq.cluster.ClusterTimeouts;
import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.config.Address;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Option;
import io.jumpmq.config.Settings;
import io.jumpmq.transport.Tls;
import io.jumpmq.transport.TlsSettings.ClientCertificate;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The settings that make a node a member of a cluster.
 *
 * @param listen the address at which it listens for other nodes
 * @param host the host name under which other nodes reach it
 * @param secret the secret that all nodes share; null if certificates alone authenticate them
 * @param tls the certificates of its links; null without TLS
 * @param discovery where it looks for the other nodes
 * @param expectedSize how many nodes a dynamic discovery must list before this node founds a cluster; empty if unknown
 * @param pausesInMinority whether the node refuses clients while it reaches no majority
 * @param awaitsAll whether by default a change is confirmed only when all live nodes have applied it
 * @param spreadsQueues whether by default a new queue goes to the node that leads the fewest
 */
public record ClusterSettings(
        InetSocketAddress listen,
        String host,
        @Nullable ClusterSecret secret,
        @Nullable Tls tls,
        Discovery discovery,
        Optional<Integer> expectedSize,
        boolean pausesInMinority,
        boolean awaitsAll,
        boolean spreadsQueues,
        ClusterTimeouts timeouts,
        Replication replication) {
    /**
     * The settings of quorum queues.
     *
     * @param groupSize the number of replicas of a new queue whose arguments give none
     * @param reconciles whether queues with too few replicas get more
     * @param catchUpBytesPerSecond the limit for copying to replicas that are out of sync
     * @param tags the node tags by which replicas are placed in zones
     */
    record Replication(int groupSize, boolean reconciles, long catchUpBytesPerSecond, NodeTags tags) {}

    private static final int DEFAULT_PORT = 25_672;
    private static final String LOCALHOST = "localhost";
    private static final String EVERYWHERE = "0.0.0.0";
    private static final List<Option<String>> TLS_FILES =
            List.of(ClusterOptions.CERTIFICATES, ClusterOptions.KEY, ClusterOptions.AUTHORITIES);

    /**
     * Reads the cluster settings. Returns null for a node that is not in a cluster.
     *
     * @param address the address for all ports; null if each has its own
     * @param nodeName the node's name, including its host
     * @throws IllegalArgumentException if settings conflict; the message has a line for each problem
     */
    public static @Nullable ClusterSettings of(
            Settings settings, Map<String, String> environment, @Nullable String address, String nodeName) {
        return of(settings, environment, address, nodeName, Resolver.SYSTEM);
    }

    /** Reads the cluster settings, with this resolver for discovery. */
    public static @Nullable ClusterSettings of(
            Settings settings,
            Map<String, String> environment,
            @Nullable String address,
            String nodeName,
            Resolver resolver) {
        List<String> problems = new ArrayList<>();
        SecretSource secrets = new SecretSource(settings, environment);
        List<String> peerKeys = peerKeys(settings);
        boolean usesTls = TLS_FILES.stream().anyMatch(settings::isSet);
        Tls tls = usesTls ? attempt(problems, () -> tls(settings)) : null;
        Address port = settings.find(ClusterOptions.PORT).orElse(new Address("", DEFAULT_PORT));
        if (port.isNone() && !peerKeys.isEmpty()) {
            problems.add(
                    "cluster.port = none, but this node is configured to join a cluster: set cluster.port, or remove the"
                            + " peer discovery settings");
        }
        boolean isWanted = secrets.isSet() || usesTls || !peerKeys.isEmpty() || settings.isSet(ClusterOptions.PORT);
        if (problems.isEmpty() && (!isWanted || port.isNone())) {
            return null;
        }
        String bound = address != null ? address : port.host().isEmpty() ? EVERYWHERE : port.host();
        InetSocketAddress listen = new InetSocketAddress(bound, port.isNone() ? DEFAULT_PORT : port.port());
        Discovery discovery = attempt(problems, () -> discovery(settings, environment, nodeName, listen, resolver));
        ClusterSecret secret = usesTls && !secrets.isSet()
                ? null
                : attempt(problems, () -> secrets.read(discovery).orElseThrow(() -> noProof(settings)));
        NodeTags tags = attempt(
                problems,
                () -> NodeTags.of(
                        settings.members(ClusterOptions.NODE_TAGS),
                        settings.find(ClusterOptions.PLACEMENT_TAG).orElse("")));
        if (discovery == null || tags == null || !problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", problems));
        }
        return new ClusterSettings(
                listen,
                settings.find(ClusterOptions.HOST)
                        .or(() -> listen.getAddress() != null
                                        && listen.getAddress().isAnyLocalAddress()
                                ? discovery.ownHost()
                                : Optional.of(bound))
                        .orElseGet(() -> hostOf(nodeName)),
                secret,
                tls,
                discovery,
                settings.find(ClusterOptions.EXPECTED_SIZE).map(size -> Math.min(size, ClusterRecord.MAX_MEMBERS)),
                pauses(settings),
                settings.get(ClusterOptions.AWAIT).equals("all"),
                spreads(settings),
                timeouts(settings),
                new Replication(
                        settings.get(ClusterOptions.GROUP_SIZE),
                        settings.get(ClusterOptions.RECONCILIATION),
                        settings.get(ClusterOptions.CATCH_UP_RATE),
                        tags));
    }

    /**
     * Reads one part of the settings. If that part is invalid, adds its error message to {@code problems} and returns
     * null.
     */
    private static <T> @Nullable T attempt(List<String> problems, Supplier<T> part) {
        try {
            return part.get();
        } catch (IllegalArgumentException e) {
            problems.add(String.valueOf(e.getMessage()));
            return null;
        }
    }

    /** The keys that are set and name other nodes. */
    private static List<String> peerKeys(Settings settings) {
        List<String> keys = new ArrayList<>();
        Stream.<Option<?>>of(ClusterOptions.JOIN, ClusterOptions.NODES, ClusterOptions.DNS_NAME)
                .filter(settings::isSet)
                .forEach(option -> keys.add(option.key()));
        if (settings.get(ClusterOptions.DISCOVERY).equals("k8s")) {
            keys.add(ClusterOptions.DISCOVERY.key());
        }
        return keys;
    }

    private static IllegalArgumentException noProof(Settings settings) {
        List<String> keys = peerKeys(settings);
        if (settings.isSet(ClusterOptions.PORT)) {
            keys.add(0, ClusterOptions.PORT.key());
        }
        return new IllegalArgumentException(
                "cluster nodes must authenticate each other: pass --cluster-secret-file FILE with the same secret on"
                        + " all nodes (the first node creates it), or set cluster.ssl_options.certfile, .keyfile and .cacertfile; or remove "
                        + String.join(", ", keys) + " to run a standalone node");
    }

    private static Discovery discovery(
            Settings settings,
            Map<String, String> environment,
            String nodeName,
            InetSocketAddress listen,
            Resolver resolver) {
        int port = listen.getPort();
        if (settings.isSet(ClusterOptions.JOIN)) {
            return ListDiscovery.joining(
                    ClusterOptions.JOIN.key(),
                    List.of(settings.get(ClusterOptions.JOIN).split(",", -1)),
                    port);
        }
        return switch (settings.get(ClusterOptions.DISCOVERY)) {
            case "k8s" -> StatefulSetDiscovery.of(settings, environment, nodeName, port, resolver);
            case "dns" ->
                settings.isSet(ClusterOptions.DNS_NAME)
                        ? new DnsDiscovery(settings.get(ClusterOptions.DNS_NAME), listen, hostOf(nodeName), resolver)
                        : ListDiscovery.ALONE;
            default ->
                settings.isSet(ClusterOptions.NODES)
                        ? ListDiscovery.among(
                                settings.members(ClusterOptions.NODES).values(), nodeName, port)
                        : ListDiscovery.ALONE;
        };
    }

    private static Tls tls(Settings settings) {
        if (!TLS_FILES.stream().allMatch(settings::isSet)) {
            throw new IllegalArgumentException("inter-node TLS requires all of "
                    + String.join(", ", TLS_FILES.stream().map(Option::key).toList()));
        }
        return TlsLoader.load(settings, TLS_FILES, ClusterOptions.TLS, ClientCertificate.REQUIRED);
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

    /** The TLS context of the links; null without TLS. */
    public @Nullable SSLContext tlsContext() {
        return tls == null ? null : tls.context();
    }

    /**
     * A copy of these settings that joins the cluster of the node at {@code contact}, whatever discovery was configured
     * before.
     */
    public ClusterSettings joining(String contact) {
        return new ClusterSettings(
                listen,
                host,
                secret,
                tls,
                ListDiscovery.joining("contact", List.of(contact), listen.getPort()),
                expectedSize,
                pausesInMinority,
                awaitsAll,
                spreadsQueues,
                timeouts,
                replication);
    }

    /**
     * The host part of the node's name, or else the machine's host name. If that cannot be resolved, the result is
     * localhost, which suits only a cluster on one machine.
     */
    private static String hostOf(String nodeName) {
        if (nodeName.contains("@")) {
            return NodeName.host(nodeName);
        }
        String host = HostName.ofThisMachine();
        return new InetSocketAddress(host, 0).isUnresolved() ? LOCALHOST : host;
    }
}
