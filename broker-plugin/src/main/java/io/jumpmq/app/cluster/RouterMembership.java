package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.ProductVersion;
import io.jumpmq.app.startup.StartReport;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.cluster.link.LocalNode;
import io.jumpmq.cluster.link.NettyLinks;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.cluster.router.RouterNode;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.watch.InternalErrors;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A router's part in its cluster: its links, its copy of the catalog, and its access to the queues on the nodes. */
public final class RouterMembership implements Membership {
    private static final long PAUSE_MILLIS = 500;

    private final Incarnation incarnation = Incarnation.ofNewNode();
    private final ClusterSettings settings;
    private final CompletableFuture<?> givenUp;
    private final String name;
    private final NettyLinks links;
    private final RouterNode router;
    private final ClusterQueues queues;

    /**
     * Opens the cluster port.
     *
     * @param givenUp completed when the router is stopped, which ends its wait for the cluster
     */
    public RouterMembership(
            ClusterSettings settings,
            String name,
            String region,
            EventLoops loops,
            SteadyClock clock,
            List<MessageFormat> formats,
            CompletableFuture<?> givenUp)
            throws IOException {
        ClusterSecret secret = settings.secret();
        if (secret == null) {
            throw new IllegalArgumentException(
                    "a router needs the cluster's secret, also with inter-node TLS: pass --cluster-secret-file FILE here and on the nodes");
        }
        this.settings = settings;
        this.givenUp = givenUp;
        this.name = name;
        String version = ProductVersion.get();
        ClusterSockets sockets = new ClusterSockets(loops);
        links = new NettyLinks(
                sockets,
                new LocalNode(incarnation, name, version, this::clusterId),
                this::member,
                secret,
                settings.tlsContext());
        Member self = new Member(incarnation.node(), name, settings.host(), links.listen(settings.listen()), version);
        router = new RouterNode(
                sockets.wiring(self, settings.listen(), secret), incarnation, region, links, clock::nowMillis);
        queues = new ClusterQueues(incarnation, loops.loops(), formats, links);
    }

    /**
     * The cluster's id, or null while it is unknown. A node may connect, and so call this, before the constructor has
     * returned.
     */
    private @Nullable UUID clusterId() {
        return router == null ? null : router.clusterId();
    }

    private @Nullable Member member(NodeId id) {
        return router.member(id);
    }

    @Override
    public Incarnation incarnation() {
        return incarnation;
    }

    @Override
    public CatalogLog log() {
        return router.log();
    }

    @Override
    public QueuePlacement placement() {
        return queues;
    }

    @Override
    public Cluster cluster() {
        return router.cluster();
    }

    @Override
    public void begin(Broker broker, ClientConnections connections, BooleanSupplier isDrained, StartReport report)
            throws IOException {
        broker.attach(router);
        queues.serve(broker, name); // So that direct replies reach this router's clients.
        join(report);
        CompletableFuture<?> following = router.follow(connections, broker.clusterLoad(), queues);
        report.at(() -> "loading the catalog (" + router.lastFailure() + ")");
        await(following);
    }

    @Override
    public Fitness fitness() {
        return router.fitness();
    }

    private void join(StartReport report) throws IOException {
        List<InetSocketAddress> contacts = settings.discovery().lookUp().others();
        String answer = "no response yet";
        for (int attempt = 0; router.clusterId() == null; attempt++) {
            InetSocketAddress contact = contacts.get(attempt % contacts.size());
            report.at("joining the cluster of " + Discovery.print(contact) + " (" + answer + ")");
            try {
                await(router.join(contact.getHostString(), contact.getPort()));
            } catch (CompletionException e) {
                InternalErrors.logIfInternal("joining the cluster", e);
                answer = ClusterFormation.reason(e);
                await(new CompletableFuture<>().completeOnTimeout(null, PAUSE_MILLIS, TimeUnit.MILLISECONDS));
            }
        }
    }

    private void await(CompletableFuture<?> step) throws IOException {
        CompletableFuture.anyOf(step, givenUp).join();
        if (givenUp.isDone()) {
            throw new IOException("the router was stopped during startup");
        }
    }

    @Override
    public void close() {
        router.close();
        links.close();
    }
}
