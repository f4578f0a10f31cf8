package io.jumpmq.cluster.router;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.ClusterLoad;
import io.jumpmq.broker.Routers;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.cluster.RouterState;
import io.jumpmq.broker.fence.RouteSource;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.gossip.Address;
import io.jumpmq.gossip.EveryTopic;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A router's connection to its cluster. The broker uses {@link #log} as its catalog log; {@link #join} and {@link
 * #follow} then fill the catalog.
 */
public final class RouterNode implements Routers, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    private final RouterWiring wiring;
    private final Incarnation incarnation;
    private final String region;
    private final Loop loop;
    private final Links links;
    private final Rpc rpc;
    private final RouterCatalogLog log;
    private final RouterCluster cluster;
    private final RouteSource routes;
    private volatile @Nullable UUID clusterId;
    private volatile List<MemberState> introduced = List.of();
    private volatile @Nullable Following following;

    /** The components that follow the catalog. They are created after the join, because they need the cluster's id. */
    private final class Following implements EveryTopic.Handler {
        final CatalogFollower follower = new CatalogFollower(log.machine(), this::applied);
        final GossipEndpoint endpoint = new GossipEndpoint(wiring, Objects.requireNonNull(clusterId), region, this);
        final Uplink uplink;
        final RouterListing listing = new RouterListing(loop, endpoint, cluster, rpc, List::of);
        private Set<Address> seeds = Set.of();
        private final ClusterQueues queues;
        private boolean wasCutOff;

        Following(ClusterLoad load, ClusterQueues queues) {
            this.queues = queues;
            uplink = new Uplink(loop, links, incarnation, follower, endpoint, introduced, load, queues, log);
        }

        @Override
        public void onItem(long stream, long sequence, byte[] payload) {
            if (sequence > follower.index()) {
                loop.atTurnEnd(uplink::sync); // The sync reports the new index, or fetches missing entries.
                if (payload.length > 0) {
                    follower.offer(LogEntry.read(Unpooled.wrappedBuffer(payload)));
                }
            }
        }

        @Override
        public void onGap(long stream, long head) {
            uplink.sync();
        }

        private void applied(LogEntry entry) {
            if (entry.previous() == 0) {
                endpoint.skipTo(entry.index());
            } else {
                endpoint.publish(entry);
            }
            uplink.sync();
            Set<Address> nodes = log.machine().catalog().cluster().members().stream()
                    .map(node -> new Address(node.host(), node.port()))
                    .collect(Collectors.toSet());
            if (!nodes.equals(seeds)) {
                seeds = nodes;
                loop.submit(endpoint::join, nodes);
            }
        }

        void watch() {
            queues.noteRunning(loop.nowMillis());
            boolean isCutOff = log.isCutOff();
            if (isCutOff && !wasCutOff) {
                LOG.warn(
                        "Blocking publishers: {} (last failure: {})",
                        Congestion.CUT_OFF.reason(),
                        uplink.lastFailure());
            } else if (wasCutOff && !isCutOff) {
                LOG.info("Unblocking publishers: this router reaches its cluster again");
            }
            wasCutOff = isCutOff;
            loop.scheduleTick(this::watch, Uplink.SYNC_MILLIS);
        }
    }

    public RouterNode(RouterWiring wiring, Incarnation incarnation, String region, Links links, LongSupplier clock) {
        this.wiring = wiring;
        this.incarnation = incarnation;
        this.region = region;
        this.loop = wiring.loop();
        this.links = links;
        this.rpc = new Rpc(links, loop);
        this.log = new RouterCatalogLog(loop, clock);
        this.cluster = new RouterCluster(wiring.self(), incarnation, this, log, links, rpc);
        this.routes = new RouterRoutes(loop, log, () -> following().follower.progress());
        loop.duringLongTurns(() -> links.keepAlive(loop));
    }

    private Following following() {
        return Objects.requireNonNull(following, "the router has not joined yet");
    }

    public CatalogLog log() {
        return log;
    }

    public Cluster cluster() {
        return cluster;
    }

    /** The cluster's id; null before {@link #join} has succeeded. Any thread may call it. */
    public @Nullable UUID clusterId() {
        return clusterId;
    }

    /**
     * Asks the node at an address for its cluster's id and members. It may be retried after a failure. Any thread may
     * call it.
     */
    public CompletableFuture<?> join(String host, int port) {
        return rpc.call(host, port, Rpc.Subject.ROUTERS, new byte[] {UplinkCodec.INTRODUCE})
                .thenAccept(answer -> {
                    ByteBuf in = Unpooled.wrappedBuffer(answer);
                    UUID id = new UUID(in.readLong(), in.readLong());
                    introduced = Wire.readList(in, UplinkCodec.NODE::read);
                    clusterId = id;
                });
    }

    /** Starts gossip and the uplink, and completes when the router has the catalog. Call it on the startup thread. */
    public CompletableFuture<?> follow(ClientConnections connections, ClusterLoad load, ClusterQueues queues) {
        Following started = new Following(load, queues);
        following = started;
        started.endpoint.socket().bind(wiring);
        loop.submit(uplink -> log.start(uplink, connections), started.uplink);
        return log.firstConnection().thenRun(() -> loop.submit(Following::watch, started));
    }

    /** Whether this router is fit to serve clients. Any thread may call it. */
    public Fitness fitness() {
        return new Fitness(following().uplink.fault(), log.isCutOff());
    }

    /** Why the uplink last failed. Any thread may call it. */
    public String lastFailure() {
        return following().uplink.lastFailure();
    }

    /** Where a node or another router is; null if it is unknown. Any thread may call it. */
    public @Nullable Member member(NodeId id) {
        Member recorded = log.machine().catalog().cluster().member(id);
        return recorded != null
                ? recorded
                : nodes().stream()
                        .map(MemberState::member)
                        .filter(node -> node.id().equals(id))
                        .findAny()
                        .orElseGet(() -> router(id));
    }

    List<MemberState> nodes() {
        Following started = following;
        return started == null ? introduced : started.uplink.nodes();
    }

    long appliedIndex() {
        Following started = following;
        return started == null ? 0 : started.follower.index();
    }

    CompletableFuture<List<String>> awaitNodes() {
        CompletableFuture<List<String>> behind = new CompletableFuture<>();
        loop.submit(unused -> log.awaitOthers(behind::complete), this);
        return behind;
    }

    @Override
    public CompletableFuture<List<RouterState>> list() {
        return following().listing.list();
    }

    @Override
    public List<MemberState> peers() {
        return following().endpoint.routers();
    }

    @Override
    public @Nullable Figures figures() {
        return following().listing.figures();
    }

    @Override
    public @Nullable Member router(NodeId id) {
        Following started = following;
        return started == null ? null : started.endpoint.router(id);
    }

    @Override
    public boolean isRouter() {
        return true;
    }

    @Override
    public Congestion congestion() {
        return log.isCutOff() ? Congestion.CUT_OFF : Congestion.NONE;
    }

    @Override
    public RouteSource routes(Broker broker) {
        return routes;
    }

    /** Tells the other members that this router stops. It blocks, so do not call it on a loop. */
    @Override
    public void close() {
        Following started = following;
        if (started != null) {
            loop.submit(Uplink::close, started.uplink);
            started.endpoint.close();
        }
    }
}
