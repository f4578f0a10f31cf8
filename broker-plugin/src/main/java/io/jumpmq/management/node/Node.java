package io.jumpmq.management.node;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.management.http.Json;
import io.jumpmq.session.Connections;
import java.io.File;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The node that the management API reads and changes.
 *
 * @param name such as {@code jumpmq@host}; it is also the cluster's name unless one has been set
 * @param cluster the cluster that the node belongs to
 * @param clock the clock that started with the node
 * @param dataDirectory null if the node stores nothing on disk
 * @param format the format of messages that are published over HTTP
 * @param plugins the loaded plugins, in the order of loading
 * @param listeners supplies the open ports
 * @param linkCertificates supplies the chain of the links to other nodes, and then their CAs; none without TLS
 */
public record Node(
        String name,
        String version,
        Cluster cluster,
        SteadyClock clock,
        Broker broker,
        Connections connections,
        Availability availability,
        KeptObjects keptObjects,
        StartupBindings startupBindings,
        MemoryBudget memory,
        @Nullable Path dataDirectory,
        NodeSettings settings,
        MessageFormat format,
        List<Plugin> plugins,
        Supplier<List<Listener>> listeners,
        Supplier<List<Certificates>> linkCertificates) {

    /** The global parameter that holds the cluster's name. */
    public static final String CLUSTER_NAME = "cluster_name";

    /** The command that sets the cluster's name. */
    public static Command nameCluster(String name) {
        return new Command.SetGlobalParameter(CLUSTER_NAME, Json.text(name));
    }

    /** The cluster's name, or this node's name if none has been set. */
    public String clusterName() {
        String given = broker.catalog().globalParameters().get(CLUSTER_NAME);
        return given == null ? name : Json.node(given).asText();
    }

    /**
     * A copy of this node with another broker and no connections. It serves as the placeholder while the real broker is
     * stopped.
     */
    public Node with(Broker other) {
        return new Node(
                name,
                version,
                cluster,
                clock,
                other,
                new Connections(connections.limit()),
                new Availability(),
                new KeptObjects(),
                new StartupBindings(),
                other.memory(),
                dataDirectory,
                settings,
                format,
                plugins,
                listeners,
                linkCertificates);
    }

    /** The queues of a virtual host that run on this node. Each node reports only its own queues. */
    public List<QueueRecord> queues(VirtualHost vhost) {
        return vhost.ordinaryQueues().filter(broker.queues()::runs).toList();
    }

    /**
     * Free bytes on the data directory's disk, or -1 if that is unknown. A node without a data directory reports the
     * disk of its working directory.
     */
    public long diskFree() {
        // Files.getFileStore would fail in a chroot, which has no mount table.
        File directory = (dataDirectory == null ? Path.of("") : dataDirectory)
                .toAbsolutePath()
                .toFile();
        return directory.getTotalSpace() == 0 ? -1 : directory.getUsableSpace();
    }

    /** Why the node serves no clients, or an empty string if it serves them. */
    public String whyNotServing() {
        Congestion forwarding = broker.backpressure().forwarding();
        return forwarding.isAlarm() ? forwarding.reason() : availability.whyNot();
    }

    public long uptimeMillis() {
        return clock.nowMillis() - clock.startedMillis();
    }

    /**
     * A loaded plugin jar.
     *
     * @param version empty if its manifest has none
     * @param exchangeTypes the names of the exchange types that it provides
     * @param routingFailures counts the messages that it failed to route
     */
    public record Plugin(
            String name, String version, Path file, List<String> exchangeTypes, LongSupplier routingFailures) {}

    /**
     * An open port.
     *
     * @param protocol such as amqp, amqp/ssl, http, https, http/prometheus
     * @param certificates the chain that it presents; null without TLS
     * @param authorities the CAs that it trusts for client certificates; null if none are configured
     */
    public record Listener(
            String protocol,
            String host,
            int port,
            @Nullable Certificates certificates,
            @Nullable Certificates authorities) {
        public boolean isTls() {
            return certificates != null;
        }
    }

    /** Certificates, and the file that they were read from. */
    public record Certificates(Path file, List<X509Certificate> chain) {}
}
