package io.jumpmq.cluster.router;

import io.jumpmq.broker.ClusterLoad;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.cluster.link.Fragments;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.PendingRequests;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A router's lane to one of the nodes. When the lane is lost, the router connects to the next node. The lane carries
 * the router's commands and applied log index, and each response includes the catalog entries that the router lacks.
 * The router also polls the node every second (a <i>sync</i>), so gossip only speeds up changes and is not needed for
 * correctness.
 */
final class Uplink {
    static final long SYNC_MILLIS = 1_000;

    /** A router is cut off when its last answered sync was sent this long ago. */
    static final long CUT_OFF_MILLIS = 8_000;

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /** The shortest time between two syncs. */
    private static final long SYNC_GAP_MILLIS = 50;

    /** Receives the uplink's events. */
    interface Listener {
        /** The catalog is up to date, and requests may be sent. */
        void connected(ConnectionLease lease);

        /** The uplink is lost, and its {@link ConnectionLease} has ended. */
        void lost();
    }

    private final Loop loop;
    private final Links links;
    private final Incarnation self;
    private final CatalogFollower follower;
    private final GossipEndpoint endpoint;
    private final ClusterLoad load;
    private final ClusterQueues queues;
    private final Listener listener;
    private final CutLinks cuts = new CutLinks();
    private volatile List<MemberState> nodes;
    private volatile long syncedMillis = Long.MIN_VALUE / 2;
    private volatile String lastFailure = "no response yet";
    private @Nullable Session session;
    private int attempts = ThreadLocalRandom.current().nextInt(); // A random start spreads the routers over the nodes.
    private boolean isClosed;

    Uplink(
            Loop loop,
            Links links,
            Incarnation self,
            CatalogFollower follower,
            GossipEndpoint endpoint,
            List<MemberState> nodes,
            ClusterLoad load,
            ClusterQueues queues,
            Listener listener) {
        this.loop = loop;
        this.links = links;
        this.self = self;
        this.follower = follower;
        this.endpoint = endpoint;
        this.nodes = nodes;
        this.load = load;
        this.queues = queues;
        this.listener = listener;
    }

    void connect() {
        Member node = nodes.get(Math.floorMod(attempts++, nodes.size())).member();
        session = new Session(node);
        links.open(node.id(), Links.Service.ROUTERS, 0, loop, session);
    }

    /**
     * The nodes as of the last sync. A node is also listed as unreachable if this router has no lane to it. Any thread
     * may call it.
     */
    List<MemberState> nodes() {
        return nodes.stream()
                .map(node -> queues.reaches(node.member().id()) ? node : RouterCluster.unreachable(node))
                .toList();
    }

    /**
     * Why clients must use another router or a node; empty if no link to a running node is broken. See {@link
     * CutLinks}.
     */
    String fault() {
        return cuts.fault();
    }

    /** Why the uplink last failed. Any thread may call it. */
    String lastFailure() {
        return lastFailure;
    }

    /** Whether no node has answered for {@link #CUT_OFF_MILLIS}. Any thread may call it. */
    boolean isCutOffAt(long nowMillis) {
        return nowMillis - syncedMillis > CUT_OFF_MILLIS;
    }

    /** Fetches missing entries and reports the router's index, at once or after the sync in flight. */
    void sync() {
        if (session != null) {
            session.wantSync();
        }
    }

    /** Sends a request. Call it only between {@link Listener#connected} and {@link Listener#lost}. */
    <R> void request(
            byte kind,
            ByteBuf content,
            Function<ByteBuf, R> decoder,
            Consumer<R> onResponse,
            Consumer<String> onFailure) {
        Objects.requireNonNull(session).request(kind, content, decoder, onResponse, onFailure);
    }

    void close() {
        isClosed = true;
    }

    private final class Session implements LaneHandler {
        private final Member node;
        private final Fragments fragments = new Fragments(UplinkCodec.MAX_BYTES);
        private final PendingRequests pending = new PendingRequests();
        private @Nullable Lane lane;
        private boolean isConnected;
        private boolean isSyncing = true;
        private boolean wantsSync;

        Session(Member node) {
            this.node = node;
        }

        @Override
        public void opened(Lane opened) {
            lane = opened;
            ByteBuf hello = Unpooled.buffer();
            UplinkCodec.MEMBER.write(hello, endpoint.gossip().self());
            long sentMillis = loop.nowMillis();
            request(
                    UplinkCodec.HELLO,
                    hello,
                    in -> {
                        ConnectionLease lease = new ConnectionLease(opened.peer(), in.readLong());
                        endpoint.learn(Wire.readList(in, UplinkCodec.MEMBER::read));
                        return lease;
                    },
                    lease -> welcomed(lease, sentMillis),
                    reason -> {});
        }

        private void welcomed(ConnectionLease lease, long sentMillis) {
            LOG.info("Following the catalog through node '{}'", node.name());
            follower.translateBy(change -> lease.toRouter(change, self));
            isConnected = true;
            isSyncing = false;
            syncedMillis = sentMillis;
            tick();
            listener.connected(lease);
        }

        private void tick() {
            if (lane != null) {
                wantSync();
                loop.schedule(this::tick, SYNC_MILLIS);
            }
        }

        void wantSync() {
            wantsSync = isSyncing;
            if (isSyncing || lane == null) {
                return;
            }
            isSyncing = true;
            long sentMillis = loop.nowMillis();
            request(
                    UplinkCodec.SYNC,
                    Unpooled.EMPTY_BUFFER,
                    in -> {
                        List<MemberState> states = Wire.readList(in, UplinkCodec.NODE::read);
                        load.countOthers(UplinkCodec.readLoads(in));
                        return states;
                    },
                    states -> synced(states, sentMillis),
                    reason -> {});
        }

        private void synced(List<MemberState> states, long sentMillis) {
            nodes = states.isEmpty() ? nodes : states;
            List<Member> up = states.stream()
                    .filter(MemberState::isReachable)
                    .map(MemberState::member)
                    .toList();
            cuts.update(sentMillis, up, member -> queues.missesQueuesOf(member.id()));
            if (follower.index() > 0) {
                syncedMillis = sentMillis;
            }
            loop.schedule(
                    () -> {
                        isSyncing = false;
                        if (wantsSync) {
                            wantSync();
                        }
                    },
                    SYNC_GAP_MILLIS);
        }

        <R> void request(
                byte kind,
                ByteBuf content,
                Function<ByteBuf, R> decoder,
                Consumer<R> onResponse,
                Consumer<String> onFailure) {
            ByteBuf out = Fragments.newMessage().writeLong(pending.add(decoder, onResponse, onFailure));
            Fragments.send(
                    Objects.requireNonNull(lane),
                    out.writeByte(kind).writeLong(follower.index()).writeBytes(content));
        }

        @Override
        public void received(ByteBuf fragment) {
            ByteBuf in = fragments.receive(fragment);
            if (in != null) {
                long id = in.readLong();
                follower.read(in);
                pending.complete(id, in);
            }
        }

        @Override
        public void closed(String reason) {
            lane = null;
            lastFailure = "node '" + node.name() + "': " + reason;
            if (isConnected) {
                listener.lost();
            }
            pending.failAll(lastFailure);
            if (!isClosed) {
                if (isConnected) {
                    LOG.warn("Lost the uplink to {}; trying the other nodes", lastFailure);
                }
                connect();
            }
        }
    }
}
