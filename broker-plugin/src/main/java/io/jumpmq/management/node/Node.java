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
 * The node that is managed.
 *
 * @param name as {@code jumpmq@host}; the cluster is called so, too, unless somebody has given it a name
 * @param cluster the nodes that it agrees with
 * @param clock started with it
 * @param dataDirectory null: nothing is kept
 * @param format what messages are written in that come over HTTP
 * @param plugins what it has loaded, in this order
 * @param listeners what listens where
 */
public record Node(
        String name,
        String version,
        Cluster cluster,
        SteadyClock clock,
        Broker broker,
        Connections connections,
        Availability availability,
        MemoryBudget memory,
        @Nullable Path dataDirectory,
        NodeSettings settings,
        MessageFormat format,
        List<Plugin> plugins,
        Supplier<List<Listener>> listeners) {

    /** The global parameter that is the cluster's name. */
    public static final String CLUSTER_NAME = "cluster_name";

    /** The command that names the cluster. */
    public static Command nameCluster(String name) {
        return new Command.SetGlobalParameter(CLUSTER_NAME, Json.text(name));
    }

    /** What the cluster is called. */
    public String clusterName() {
        String given = broker.catalog().globalParameters().get(CLUSTER_NAME);
        return given == null ? name : Json.node(given).asText();
    }

    /** The same, with another broker, that nobody is connected to. */
    public Node with(Broker other) {
        return new Node(
                name,
                version,
                cluster,
                clock,
                other,
                new Connections(),
                new Availability(),
                other.memory(),
                dataDirectory,
                settings,
                format,
                plugins,
                listeners);
    }

    /** The queues of a virtual host that run here: each node tells of its own. */
    public List<QueueRecord> queues(VirtualHost vhost) {
        return vhost.ordinaryQueues().filter(broker.queues()::runs).toList();
    }

    /** Free bytes on the data directory's disk; -1: unknown. */
    public long diskFree() {
        // Files.getFileStore would fail in a chroot, which has no mount table.
        File directory = (dataDirectory == null ? Path.of("") : dataDirectory)
                .toAbsolutePath()
                .toFile();
        return directory.getTotalSpace() == 0 ? -1 : directory.getUsableSpace();
    }

    /** Why the node serves no clients; empty if it does. */
    public String whyNotServing() {
        Congestion forwarding = broker.backpressure().forwarding();
        return forwarding.isAlarm() ? forwarding.reason() : availability.whyNot();
    }

    /** Since it started. */
    public long uptimeMillis() {
        return clock.nowMillis() - clock.startedMillis();
    }

    /**
     * A jar that was loaded.
     *
     * @param version empty: it does not say
     * @param exchangeTypes the names of those that it brings
     * @param routingFailures messages that it could not route
     */
    public record Plugin(
            String name, String version, Path file, List<String> exchangeTypes, LongSupplier routingFailures) {}

    /**
     * A port that is open.
     *
     * @param protocol such as amqp, amqp/ssl, http, https, http/prometheus
     * @param certificates what it shows; null: it has no TLS
     * @param authorities whose clients' certificates it trusts; null: none of its own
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
