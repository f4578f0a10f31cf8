package io.jumpmq.transport;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.security.Authenticator;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.Connections;
import io.jumpmq.session.Protocol;
import io.jumpmq.value.FieldTable;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts client connections for the given protocols, with or without TLS. */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel.
public final class AmqpServer implements BrokerListener, ClientConnections, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AmqpServer.class);

    /**
     * How often one socket is read each time the loop polls its sockets; a read takes up to 64 kB. With more reads,
     * publishers would outrun consumers.
     */
    private static final int READS_PER_TURN = 2;

    private static final int LOW_WATER = 32 << 10;
    private static final int HIGH_WATER = 128 << 10;

    /** How long a shutdown waits for clients to read their pending data and to answer the close. */
    private static final long GOODBYE_MILLIS = 2_000;

    /** A refusal at the connection limit is logged at most once in this time, because refused clients retry at once. */
    private static final long QUIET_MILLIS = 10_000;

    private final List<Protocol> protocols;
    private final EventLoops loops;
    private final Broker broker;
    private final Authenticator authenticator;
    private final ConnectionSettings settings;

    private final Supplier<FieldTable> properties;
    private final Connections open;
    private final TakeoverLog takeovers = new TakeoverLog(LoggerFactory.getLogger("jumpmq.server")::info);
    private final AtomicLong ids = new AtomicLong();
    private final Set<ConnectionHandler> connections = ConcurrentHashMap.newKeySet();
    private final Set<Channel> awaitingHeader = ConcurrentHashMap.newKeySet();
    private final Map<Long, ConnectionHandler> byNumber = new ConcurrentHashMap<>();
    private final List<Channel> listeners = new ArrayList<>();
    private final List<TlsAcceptor> acceptors = new ArrayList<>();
    private volatile boolean isPaused;
    private volatile long quietUntilMillis = Long.MIN_VALUE;

    /**
     * Creates a server that does not listen yet.
     *
     * @param protocols the accepted protocols; a client that speaks none of them receives the header of the first
     * @param properties supplies the server properties for each new connection
     * @param open the registry of open connections
     */
    public AmqpServer(
            List<Protocol> protocols,
            EventLoops loops,
            Broker broker,
            Authenticator authenticator,
            ConnectionSettings settings,
            Supplier<FieldTable> properties,
            Connections open) {
        this.protocols = List.copyOf(protocols);
        this.loops = loops;
        this.broker = broker;
        this.authenticator = authenticator;
        this.settings = settings;

        this.properties = properties;
        this.open = open;
        broker.listen(this);
    }

    /**
     * Starts to listen on one more address.
     *
     * @param address port 0 selects a free port
     * @param tls null for plain TCP
     * @param proxied whether every connection begins with a PROXY protocol header
     * @param keepsAlive whether the kernel probes idle connections with TCP keepalive
     * @return the bound port
     * @throws IOException if the address cannot be bound
     */
    public int listen(InetSocketAddress address, @Nullable Tls tls, boolean proxied, boolean keepsAlive)
            throws IOException {
        TlsAcceptor acceptor = tls == null ? null : new TlsAcceptor(tls);
        if (acceptor != null) {
            acceptors.add(acceptor);
        }
        ChannelFuture bound = new ServerBootstrap()
                .group(loops.group())
                .channel(EventLoops.serverChannel())
                .option(ChannelOption.SO_REUSEADDR, true)
                .handler(new SocketAdmission(this::fits, open.limit()::remove))
                .childOption(ChannelOption.SO_KEEPALIVE, keepsAlive)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator().maxMessagesPerRead(READS_PER_TURN))
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, new WriteBufferWaterMark(LOW_WATER, HIGH_WATER))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (proxied) {
                            acceptProxied(channel, acceptor);
                        } else {
                            accept(channel, acceptor);
                        }
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "cannot listen on " + address + ": " + bound.cause().getMessage(), bound.cause());
        }
        listeners.add(bound.channel());
        return ((InetSocketAddress) bound.channel().localAddress()).getPort();
    }

    /** Closes all client connections and refuses new ones until {@link #resume}. Thread-safe. */
    public void pause(String reason) {
        isPaused = true;
        connections.forEach(connection -> connection.shutDown(reason));
    }

    /** Accepts clients again. */
    public void resume() {
        isPaused = false;
    }

    /** Shuts down the sockets that a stuck thread serves, so that their clients turn to another node. Thread-safe. */
    public void disconnectClientsOf(Thread stuck) {
        connections.forEach(connection -> connection.disconnectIfOn(stuck));
    }

    private boolean fits(Channel channel) {
        if (open.limit().tryAdd()) {
            return true;
        }
        long nowMillis = loops.catalogLoop().clockMillis();
        if (nowMillis >= quietUntilMillis) {
            quietUntilMillis = nowMillis + QUIET_MILLIS;
            LOG.warn(
                    "Connection from {} refused: {}",
                    channel.remoteAddress(),
                    open.limit().describe());
        }
        return false;
    }

    private boolean admits(Channel channel) {
        boolean refuses = isPaused;
        if (refuses) {
            channel.close();
        }
        return !refuses;
    }

    private void acceptProxied(Channel channel, @Nullable TlsAcceptor tls) {
        if (admits(channel)) {
            awaitingHeader.add(channel);
            channel.closeFuture().addListener(closed -> awaitingHeader.remove(channel));
            ProxyHeader.await(channel, settings.handshakeMillis(), () -> {
                awaitingHeader.remove(channel);
                accept(channel, tls);
            });
        }
    }

    private void accept(Channel channel, @Nullable TlsAcceptor tls) {
        if (!admits(channel)) {
            return;
        }
        if (tls != null) {
            tls.secure(channel);
        }
        long number = ids.incrementAndGet();
        ConnectionHandler connection = new ConnectionHandler(
                number,
                protocols,
                loops.of(channel.eventLoop()),
                loops.socketLoop(channel.eventLoop()),
                broker,
                authenticator,
                settings,
                properties.get(),
                connections,
                open,
                takeovers);
        byNumber.put(number, connection);
        connection.ended().thenRun(() -> byNumber.remove(number));
        channel.pipeline().addLast(connection);
    }

    @Override
    public boolean isOpen(ConnectionId connection) {
        return byNumber.containsKey(connection.number());
    }

    @Override
    public void close(ConnectionId connection, String reason) {
        ConnectionHandler handler = byNumber.get(connection.number());
        if (handler != null) {
            handler.shutDown(reason);
        }
    }

    @Override
    public void vhostDeleted(String vhost) {
        connections.stream()
                .filter(connection -> connection.isTo(vhost))
                .forEach(connection -> connection.shutDown("vhost '" + vhost + "' is deleted"));
    }

    @Override
    public void userDeleted(String user) {
        connections.stream()
                .filter(connection -> connection.isOf(user))
                .forEach(connection -> connection.shutDown("user '" + user + "' is deleted"));
    }

    /** Stops listening, closes all client connections, and briefly waits for the clients to answer. */
    @Override
    public void close() {
        listeners.forEach(listener -> listener.close().awaitUninterruptibly());
        awaitingHeader.forEach(Channel::close);
        loops.settle(1, GOODBYE_MILLIS); // Waits until connections accepted at the last moment are registered.
        connections.forEach(
                connection -> connection.shutDown("broker forced connection closure with reason 'shutdown'"));
        if (!haveEnded()) {
            connections.forEach(ConnectionHandler::cutOff);
            haveEnded();
        }
        acceptors.forEach(TlsAcceptor::close);
    }

    private boolean haveEnded() {
        CompletableFuture<?>[] ends =
                connections.stream().map(ConnectionHandler::ended).toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(ends).get(GOODBYE_MILLIS, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("unexpected failure while closing connections", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
