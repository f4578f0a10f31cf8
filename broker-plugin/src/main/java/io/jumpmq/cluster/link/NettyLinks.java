package io.jumpmq.cluster.link;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.text.SocketErrors;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/** Links over TCP on the broker's loops. */
@SuppressWarnings("FutureReturnValueIgnored") // A failure shows as the closing of a channel.
public final class NettyLinks implements Links, AutoCloseable {
    private static final int CONNECT_MILLIS = 2_000;
    private static final int READS_PER_TURN = 2;
    private static final int MIN_READ_BYTES = 1 << 10;

    /** The largest socket read. It holds several batches, so that few are split between two reads. */
    private static final int MAX_READ_BYTES = 256 << 10;

    /** An incoming connection is refused while this many are open, counting both directions. */
    private static final int MAX_CONNECTIONS = 10_000;

    private record Route(Loop loop, Object peer, Service service, int there) {}

    private final LinkSockets sockets;
    private final Function<NodeId, @Nullable Member> members;
    private final Credentials credentials;
    private final @Nullable SSLContext tls;
    private final SecureRandom random = new SecureRandom();
    private final AddressLookup addresses = new AddressLookup();
    private final LivePeers peers = new LivePeers(this::linked);
    private final LinkLog log = new LinkLog();
    private final CopySuspicion suspicion = new CopySuspicion();
    private final Succession succession = new Succession();
    private final AtomicLong ignored = new AtomicLong();
    private final Map<Service, LaneAcceptor> acceptors = new ConcurrentHashMap<>();
    private final Map<Route, Outgoing> outgoing = new ConcurrentHashMap<>();
    private final Set<LinkHandler> connections = ConcurrentHashMap.newKeySet();
    private final List<Channel> listeners = new ArrayList<>();
    private volatile boolean isExposed;
    private volatile boolean isClosed;
    private volatile @Nullable String incompatibility;

    /**
     * Creates links that neither listen nor connect yet.
     *
     * @param members finds a member's address, or null if it is unknown. Any thread may call it
     * @param secret null if only certificates prove that a node belongs to the cluster
     * @param tls null if only the secret proves that. Otherwise it must have this node's certificate, and trust only the
     *     CAs that issue node certificates. Both ends of a link present a certificate
     * @throws IllegalArgumentException if there is neither a secret nor TLS
     */
    public NettyLinks(
            LinkSockets sockets,
            LocalNode self,
            Function<NodeId, @Nullable Member> members,
            @Nullable ClusterSecret secret,
            @Nullable SSLContext tls) {
        this.sockets = sockets;
        this.members = members;
        this.tls = tls;
        long process = random.nextLong();
        Supplier<NodeIdentity> identity =
                () -> new NodeIdentity(self.cluster().get(), self.incarnation(), process, self.name(), self.version());
        credentials = new Credentials(identity, secret, tls != null, random);
    }

    /**
     * Starts to accept connections from other nodes. Unless the address is a loopback address, they are encrypted.
     *
     * @param address port 0 takes a free one
     * @return the port
     * @throws IOException if the address cannot be bound
     */
    public int listen(InetSocketAddress address) throws IOException {
        return listen(address, address.isUnresolved() || !address.getAddress().isLoopbackAddress());
    }

    int listen(InetSocketAddress address, boolean isExposed) throws IOException {
        this.isExposed = isExposed;
        if (isExposed && tls == null) {
            sockets.anonymousTls(false); // The first call is slow, so it must not happen on a loop.
        }
        EventLoop first = sockets.eventLoop(sockets.loops().get(0));
        ChannelFuture bound = new ServerBootstrap()
                .group(first)
                .channel(sockets.serverChannel())
                .option(ChannelOption.SO_REUSEADDR, true)
                .handler(sockets.newAdmission())
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "cannot listen for other nodes on " + address.getHostString() + ":" + address.getPort()
                            + " (cluster.port): "
                            + SocketErrors.reason(bound.cause()),
                    bound.cause());
        }
        listeners.add(bound.channel());
        return ((InetSocketAddress) bound.channel().localAddress()).getPort();
    }

    private void accept(Channel channel) {
        if (connections.size() >= MAX_CONNECTIONS) {
            channel.close();
            return;
        }
        configure(channel);
        String where =
                ((InetSocketAddress) channel.remoteAddress()).getAddress().getHostAddress();
        Loop loop = sockets.loops().get(0);
        channel.pipeline()
                .addLast(new LinkHandler(
                        this, loop, where, null, (out, now) -> LinkMachine.called(credentials, out, now)));
    }

    private static void configure(Channel channel) {
        channel.config().setOption(ChannelOption.TCP_NODELAY, true);
        channel.config()
                .setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, MIN_READ_BYTES, MAX_READ_BYTES)
                                .maxMessagesPerRead(READS_PER_TURN));
        channel.config()
                .setWriteBufferWaterMark(new WriteBufferWaterMark(Lane.HIGH_WATER_BYTES / 2, Lane.HIGH_WATER_BYTES));
    }

    @Override
    public void serve(Service service, LaneAcceptor acceptor) {
        acceptors.put(service, acceptor);
    }

    @Override
    public void open(NodeId peer, Service service, int there, Loop loop, LaneHandler handler) {
        open(new Route(loop, peer, service, there), handler, caller -> {
            Member member = members.apply(peer);
            if (member == null) {
                caller.closed("node " + peer + " is not a cluster member");
            } else {
                String where = "'" + member.name() + "' at " + member.host() + ":" + member.port();
                dial(
                        caller,
                        loop,
                        where,
                        member.host(),
                        member.port(),
                        (out, now) -> LinkMachine.calling(credentials, out, now, service, there, peer));
            }
        });
    }

    @Override
    public void open(String host, int port, Loop loop, LaneHandler handler) {
        String where = host + ":" + port;
        open(
                new Route(loop, where, Service.MEMBERS, 0),
                handler,
                caller -> dial(
                        caller,
                        loop,
                        where,
                        host,
                        port,
                        (out, now) -> LinkMachine.calling(credentials, out, now, Service.MEMBERS, 0, null)));
    }

    private void open(Route route, LaneHandler handler, Outgoing.Dialer dialer) {
        route.loop.submit(opener -> caller(route, dialer).open(opener), handler);
    }

    /**
     * Returns the {@link Outgoing} for a combination of local loop, peer, service and remote loop, and creates it if
     * needed. Call it on that local loop, which is the only one that adds and removes this entry.
     */
    private Outgoing caller(Route route, Outgoing.Dialer dialer) {
        return outgoing.computeIfAbsent(
                route, unused -> new Outgoing(route.loop, dialer, new Backoff(random), () -> outgoing.remove(route)));
    }

    private void linked(NodeId peer) {
        outgoing.forEach((route, caller) -> {
            if (route.peer.equals(peer)) {
                route.loop.submit(Outgoing::peerLinked, caller);
            }
        });
    }

    private void dial(
            Outgoing caller, Loop loop, String where, String host, int port, LinkHandler.Beginning beginning) {
        if (isClosed) {
            caller.closed("this node is shutting down");
            return;
        }
        Bootstrap bootstrap = new Bootstrap()
                .group(sockets.eventLoop(loop))
                .channel(sockets.channel())
                .disableResolver()
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        configure(channel);
                        channel.pipeline().addLast(new LinkHandler(NettyLinks.this, loop, where, caller, beginning));
                    }
                });
        addresses.find(
                host,
                port,
                address -> bootstrap.connect(address).addListener(done -> {
                    if (!done.isSuccess()) {
                        loop.submit(cause -> unreachable(caller, where, reasonOf(cause), loop), done.cause());
                    }
                }));
    }

    private void unreachable(Outgoing caller, String where, String reason, Loop loop) {
        log.trouble(where, new LinkException(Refusal.OTHER, reason), false, loop.nowMillis());
        caller.closed(reason);
    }

    /** Why a socket failed, for the log. */
    static String reasonOf(Throwable failure) {
        if (failure instanceof UnresolvedAddressException) {
            return "unknown host";
        } else if (failure instanceof ConnectTimeoutException) {
            return "connection timed out after " + CONNECT_MILLIS + " ms";
        } else if (failure instanceof ConnectException) {
            return "connection refused";
        } else if (failure instanceof ClosedChannelException) {
            return "connection closed";
        }
        return SocketErrors.reason(failure);
    }

    /**
     * Whether other nodes currently refuse this process because another one has its identity. That does not prove a
     * copied data directory: the other process may have died without their noticing yet.
     */
    public boolean isTakenForCopy() {
        return suspicion.isOpenAt(sockets.loops().get(0).nowMillis());
    }

    /** Says that the data directory is a backup or has moved, so that one refusal as a duplicate completes {@link #isCopy}. */
    public void expectCopy() {
        suspicion.expectCopy();
    }

    /** Completes if this process runs on a copy of a live node's data directory. It must then stop. */
    public CompletableFuture<Void> isCopy() {
        return suspicion.proven();
    }

    public Succession succession() {
        return succession;
    }

    @Override
    public @Nullable String formerNodeHost() {
        return succession.formerHost(sockets.loops().get(0).nowMillis());
    }

    @Override
    public void keepAlive(Loop loop) {
        connections.forEach(connection -> connection.keepAliveIfOn(loop));
    }

    /** Why this node last refused a peer for its version; null if it never has. */
    public @Nullable String incompatibility() {
        return incompatibility;
    }

    @Override
    public long ignored() {
        return ignored.get();
    }

    /** Says goodbye to all nodes, and waits briefly for that to be sent. Lanes are closed, and new ones are refused. */
    @Override
    public void close() {
        isClosed = true;
        listeners.forEach(listener -> listener.close().awaitUninterruptibly());
        List<LinkHandler> open = List.copyOf(connections);
        open.forEach(connection -> connection.end(new LinkException(Refusal.GOODBYE, "the node is shutting down")));
        open.forEach(LinkHandler::awaitEnd);
    }

    // The following methods are for LinkHandler.

    LinkSockets sockets() {
        return sockets;
    }

    boolean isExposed() {
        return isExposed;
    }

    LivePeers peers() {
        return peers;
    }

    LinkLog log() {
        return log;
    }

    CopySuspicion suspicion() {
        return suspicion;
    }

    @Nullable LaneAcceptor acceptor(Service service) {
        return acceptors.get(service);
    }

    void noteIncompatible(String reason) {
        incompatibility = reason;
    }

    void countIgnored() {
        ignored.incrementAndGet();
    }

    void connected(LinkHandler connection) {
        connections.add(connection);
    }

    void disconnected(LinkHandler connection) {
        connections.remove(connection);
    }

    SSLEngine tlsEngine(boolean isCaller) {
        SSLEngine engine = Objects.requireNonNull(tls).createSSLEngine();
        engine.setUseClientMode(isCaller);
        if (!isCaller) {
            engine.setNeedClientAuth(true);
        }
        return engine;
    }
}
