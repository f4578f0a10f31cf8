package io.jumpmq.cluster.router;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Load;
import io.jumpmq.broker.Routers;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.cluster.RouterState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.cluster.router.RouterListing.Report;
import io.jumpmq.gossip.Member;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's service for routers: it tells them the cluster's id and members, accepts their uplinks, and broadcasts the
 * catalog's changes by gossip.
 */
public final class RouterHost implements Routers, AutoCloseable {
    private static final long FRESH_MILLIS = 3 * Uplink.SYNC_MILLIS;
    private static final long AWAIT_NODES_MILLIS = 3_000;

    private record Heard(Member router, long appliedIndex, long millis) {}

    private final Broker broker;
    private final Cluster cluster;
    private final UUID clusterId;
    private final CatalogFeed feed;
    private final Loop loop;
    private final GossipEndpoint endpoint;
    private final RouterListing listing;
    private final Map<Long, Heard> heard = new HashMap<>();

    /** The uplinks, by the number of their {@link ConnectionLease}. Any thread may read them. */
    private final Map<Long, UplinkHost> uplinks = new ConcurrentHashMap<>();

    private long lastLease;

    /** Starts to serve routers. Call it on the startup thread, once the node is a member of its cluster. */
    public RouterHost(
            RouterWiring wiring,
            UUID clusterId,
            Broker broker,
            Cluster cluster,
            CatalogFeed feed,
            Links links,
            Rpc rpc) {
        this.broker = broker;
        this.cluster = cluster;
        this.clusterId = clusterId;
        this.feed = feed;
        this.loop = wiring.loop();
        this.endpoint = new GossipEndpoint(wiring, clusterId, null, (stream, sequence, payload) -> {});
        this.listing = new RouterListing(loop, endpoint, cluster, rpc, this::reports);
        loop.submit(feed::spreadBy, endpoint);
        endpoint.socket().bind(wiring);
        links.serve(Links.Service.ROUTERS, new LaneAcceptor(List.of(loop), (peer, on) -> accept()));
        rpc.serve(Rpc.Subject.ROUTERS, this::answer);
    }

    private UplinkHost accept() {
        lastLease = lastLease % ConnectionLease.MAX_NUMBER + 1;
        UplinkHost uplink = new UplinkHost(this, broker, feed, lastLease);
        uplinks.put(lastLease, uplink);
        return uplink;
    }

    private CompletableFuture<byte[]> answer(byte[] request) {
        ByteBuf out = Unpooled.buffer();
        if (request[0] == UplinkCodec.REPORTS) {
            Wire.writeList(out, reports(), Report::write);
        } else {
            Wire.writeList(Wire.writeUuid(out, clusterId), cluster.members(), UplinkCodec.NODE::write);
        }
        return CompletableFuture.completedFuture(ByteBufUtil.getBytes(out));
    }

    private List<Report> reports() {
        return heard.values().stream()
                .map(one -> new Report(one.router, one.appliedIndex, loop.nowMillis() - one.millis < FRESH_MILLIS))
                .toList();
    }

    void reported(Member router, long appliedIndex) {
        heard.put(router.id(), new Heard(router, appliedIndex, loop.nowMillis()));
    }

    void closed(long lease) {
        uplinks.remove(lease);
        heard.keySet().removeIf(id -> endpoint.gossip().member(id) == null);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The future never fails.
    void awaitNodes(Receiver<List<String>> behind) {
        cluster.awaitApplied(feed.index(), AWAIT_NODES_MILLIS).thenAccept(names -> loop.submit(behind, names));
    }

    /** The {@link Load} (connections and alarms) of this node and of each node that it reaches. */
    Map<NodeId, Load> loads() {
        Map<NodeId, Load> loads = new HashMap<>(broker.clusterLoad().others());
        loads.put(cluster.self(), broker.clusterLoad().local());
        return loads;
    }

    GossipEndpoint endpoint() {
        return endpoint;
    }

    Cluster cluster() {
        return cluster;
    }

    /**
     * Returns a view of a node's connections that also includes those of routers' clients, which have ids from its
     * {@linkplain ConnectionLease leases}. Such a connection counts as open while the router's uplink is open. To close
     * one, the node closes the whole uplink.
     *
     * @param host supplies null while the node is starting
     */
    public static ClientConnections withLeased(ClientConnections own, Supplier<@Nullable RouterHost> host) {
        return new ClientConnections() {
            @Override
            public boolean isOpen(ConnectionId connection) {
                return uplink(connection) != null || own.isOpen(connection);
            }

            @Override
            public void close(ConnectionId connection, String reason) {
                UplinkHost uplink = uplink(connection);
                if (uplink == null) {
                    own.close(connection, reason);
                } else {
                    uplink.closeSoon(reason);
                }
            }

            private @Nullable UplinkHost uplink(ConnectionId connection) {
                RouterHost started = host.get();
                return started == null ? null : started.uplinks.get(ConnectionLease.numberOf(connection));
            }
        };
    }

    @Override
    public CompletableFuture<List<RouterState>> list() {
        return listing.list();
    }

    @Override
    public List<MemberState> peers() {
        return endpoint.routers();
    }

    @Override
    public @Nullable Figures figures() {
        return listing.figures();
    }

    @Override
    public io.jumpmq.broker.cluster.@Nullable Member router(NodeId id) {
        return endpoint.router(id);
    }

    @Override
    public long routeIndex() {
        return feed.routeChanges().ofAnyExchange();
    }

    @Override
    public long routeIndex(String exchange) {
        return feed.routeChanges().of(exchange);
    }

    /** Leaves the gossip group. It blocks, so do not call it on a loop. */
    @Override
    public void close() {
        endpoint.close();
    }
}
