package io.jumpmq.transport;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.metrics.SocketCounters;
import io.jumpmq.security.Authenticator;
import io.jumpmq.session.Connection;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConnectionListener;
import io.jumpmq.session.ConnectionOutput;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.Connections;
import io.jumpmq.session.DeliveryInfo;
import io.jumpmq.session.Protocol;
import io.jumpmq.session.ProtocolNegotiation;
import io.jumpmq.text.SocketErrors;
import io.jumpmq.value.FieldTable;
import io.jumpmq.watch.InternalErrors;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one client socket. It passes bytes to and from the {@link Connection}, and gives it a tick every second. The
 * handler stays on one event loop for its lifetime.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel.
final class ConnectionHandler extends ChannelInboundHandlerAdapter
        implements ConnectionOutput, ConnectionListener, Connections.Live {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.connection");
    private static final Logger AUDIT = LoggerFactory.getLogger("jumpmq.audit");

    private static final int LOGGED_NAME = 100;

    /** The largest write buffer, unless a single message needs more. */
    private static final int BUFFER_BYTES = 64 << 10;

    /**
     * How many bytes are read from the socket, without being decoded, while the connection waits for an answer from
     * another loop.
     */
    private static final int MAX_UNREAD_BYTES = 256 << 10;

    private static final int SMALL_BUFFER_BYTES = 1 << 10;

    private final long id;
    private final List<Protocol> protocols;
    private final Loop loop;
    private final SocketLoop socketLoop;
    private final Coalescing.Source reads = new Coalescing.Source();
    private final Broker broker;
    private final Authenticator authenticator;
    private final ConnectionSettings settings;
    private final FieldTable properties;
    private final Set<ConnectionHandler> all;
    private final Connections open;
    private final TakeoverLog takeovers;
    private final SocketCounters counters;
    private final Runnable flush = this::flush;
    private final Runnable tick = this::tick;
    private final Supplier<String> description = this::description;
    private final UnreadBytes unread = new UnreadBytes();

    private @Nullable ChannelHandlerContext context;
    private @Nullable Connection connection;
    private @Nullable ByteBuf out;
    private Ticks.@Nullable Group ticking;
    private @Nullable LingeringClose lingering;
    private final SendWatch sending;
    private final CompletableFuture<@Nullable Void> end = new CompletableFuture<>();
    /** The connection's description in the log: its address and the client-provided name. */
    private String who = "";

    private String farewell = "client unexpectedly closed TCP connection";

    // The connection's user and virtual host. They are written on the loop, and read by any thread that closes all
    // connections of a user or of a virtual host.
    private volatile @Nullable String user;
    private volatile @Nullable String vhost;
    /** The bytes written to the socket in the current turn of the loop. */
    private long turnBytes;

    /** The estimated output of the next turn: the larger of the last turn's output and half of the last estimate. */
    private long expectedBytes;

    private boolean flushDue;
    private boolean closing;
    private boolean busy;

    /** Whether a task is waiting that decodes the unread bytes. */
    private boolean isDecodingDue;

    /** Whether the socket has closed. The connection ends later if it has {@linkplain Connection#hasYielded yielded}. */
    private boolean isSocketClosed;

    private volatile boolean isDisconnected;

    /** Only the first failure is logged; the writes that then fail on the same socket add no information. */
    private boolean isFailureLogged;

    ConnectionHandler(
            long id,
            List<Protocol> protocols,
            Loop loop,
            SocketLoop socketLoop,
            Broker broker,
            Authenticator authenticator,
            ConnectionSettings settings,
            FieldTable properties,
            Set<ConnectionHandler> all,
            Connections open,
            TakeoverLog takeovers) {
        this.id = id;
        this.protocols = protocols;
        this.loop = loop;
        this.socketLoop = socketLoop;
        this.broker = broker;
        this.counters = SocketCounters.within(broker.counters().sockets(loop));
        this.authenticator = authenticator;
        this.settings = settings;
        this.properties = properties;
        this.all = all;
        this.open = open;
        this.takeovers = takeovers;
        this.sending = new SendWatch(settings.sendTimeoutMillis());
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        context = ctx;
        all.add(this);
        SocketPeer peer = new SocketPeer(ctx.channel());
        InetSocketAddress address = peer.source();
        who = address.getAddress().getHostAddress() + ":" + address.getPort();
        ConnectionContext born = new ConnectionContext(
                new ConnectionId(broker.incarnation(), id),
                loop,
                broker,
                authenticator,
                loop.nowMillis(),
                peer,
                ConnectionInfo.Socket.name(address, peer.destination()),
                settings,
                properties,
                this,
                this);
        connection = new ProtocolNegotiation(protocols, born, chosen -> connection = chosen);
        ticking = socketLoop.ticks().add(tick);
    }

    private void tick() {
        run(this::onTick);
    }

    private void onTick() {
        ChannelHandlerContext ctx = context;
        if (connection != null) {
            connection.onTick(loop.nowMillis());
            if (connection.isClientSending()) {
                sending.restart();
            }
        }
        if (ctx != null && lingering == null && sending.isStuck(ctx.channel(), loop.nowMillis())) {
            failed("send timeout: the client has read nothing for " + settings.sendTimeoutMillis()
                    + " ms (tcp_listen_options.send_timeout)");
            stopTicking(); // Closing a TLS channel can take some seconds while it tries to send close_notify.
            ctx.close(); // The client is not reading, so it would not receive a close reason.
        }
    }

    private void stopTicking() {
        if (ticking != null) {
            ticking.remove(tick);
        }
    }

    /** Runs an action for this connection. An internal error in it closes only this connection. */
    private void run(Runnable action) {
        loop.run(() -> runInTurn(action));
    }

    private String description() {
        return "connection " + id + " " + who
                + (user == null ? "" : " of user '" + user + "' in vhost '" + vhost + "'");
    }

    private void runInTurn(Runnable action) {
        loop.serve(description);
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            if (connection == null) {
                throw e;
            }
            connection.defect(e);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf read = (ByteBuf) message;
        counters.received(read.readableBytes());
        socketLoop.sockets().coalescing().found(reads, read.readableBytes());
        if (lingering != null) {
            lingering.drop(read);
            return;
        }
        unread.add(read);
        if (!hasYielded()) {
            decode();
        }
    }

    /** A poll may find thousands of TLS handshakes, none of which takes a turn of the loop. */
    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        loop.countProgress();
    }

    private boolean hasYielded() {
        return unread.size() > 0 && connection != null && connection.hasYielded();
    }

    private void continueDecoding() {
        isDecodingDue = false;
        decode();
        if (isSocketClosed && !hasYielded() && !end.isDone()) {
            endConnection();
        }
    }

    /** Passes the received bytes to the connection, and keeps those that it does not decode. */
    private void decode() {
        if (connection == null || busy || lingering != null) {
            return;
        }
        if (unread.size() > 0) {
            busy = true;
            run(() -> unread.decode(this::offer));
            busy = false;
            if (lingering != null) {
                unread.clear();
                return;
            }
        }
        readOn(connection);
    }

    /**
     * Passes bytes to the current {@link Connection}. It reads the field on each call, because the object is replaced
     * once the client's protocol header has selected a protocol.
     */
    private void offer(ByteBuf in) {
        if (connection != null) {
            connection.onBytes(in);
        }
    }

    /** Continues or suspends socket reads, depending on whether the connection wants more input. */
    private void readOn(@Nullable Connection reader) {
        if (reader != null && !isSocketClosed) {
            boolean[] wantsMore = {true};
            run(() -> wantsMore[0] = wantsMore(reader));
            read(wantsMore[0]);
        }
    }

    private boolean wantsMore(Connection reader) {
        boolean tooMuch = reader.isSuspended() && unread.size() >= MAX_UNREAD_BYTES;
        boolean isPaused = reader.isPaused();
        return reader.mayReadAhead(unread.size()) || !(tooMuch || isPaused || hasYielded());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (ctx.channel().isWritable() && connection != null) {
            run(connection::onWritable);
            if (unread.size() > 0) {
                // Decoding resumes in a later task, because this event may come from a write inside the decoder.
                resume();
            }
        }
    }

    /** Closes the socket when the client sends a TLS close_notify, whether or not the TCP stream ends too. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslCloseCompletionEvent closed && closed.isSuccess() && lingering == null) {
            ctx.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        isSocketClosed = true;
        if (!hasYielded()) {
            endConnection();
        }
    }

    private void endConnection() {
        all.remove(this);
        if (open.remove(this)) {
            broker.counters().events().count(NodeCounters.Event.CONNECTION_CLOSED);
        }
        stopTicking();
        Connection ended = connection;
        if (ended != null) {
            loop.run(() -> {
                runInTurn(() -> unread.takeAll(ended::onLastBytes));
                runInTurn(ended::onClosed);
            });
        }
        unread.clear();
        if (out != null) {
            out.release();
            out = null;
        }
        if (user == null) {
            LOG.debug("{} {} closed", id, who); // Health probes connect often, so they are logged at debug level.
        } else {
            LOG.info("{} {} user '{}' closed: {}", id, who, user, farewell);
        }
        end.complete(null);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ctx.close();
        InternalErrors.logIfInternal("serving a client's socket", cause);
        if (cause instanceof OutOfMemoryError) {
            failed("out of memory for this connection's incoming data: " + cause.getMessage());
        } else if (lingering == null && !isFailureLogged) {
            isFailureLogged = true;
            LOG.info("{} {} lost: {}", id, who, reason(cause));
        }
    }

    /**
     * Describes a socket error for the log. It replaces Netty's text for plain input to a TLS port, which quotes that
     * input and so might reveal a password.
     */
    private static String reason(Throwable cause) {
        if (cause instanceof NotSslRecordException || cause.getCause() instanceof NotSslRecordException) {
            return "the client sent plain data to a TLS port";
        }
        return SocketErrors.reason(cause);
    }

    @Override
    public Loop loop() {
        return loop;
    }

    @Override
    public @Nullable ConnectionInfo describe() {
        ChannelHandlerContext ctx = context;
        if (ctx == null || connection == null) {
            return null;
        }
        SocketPeer peer = new SocketPeer(ctx.channel());
        return connection.describe(new ConnectionInfo.Socket(
                peer.source(),
                peer.destination(),
                peer.tls(),
                counters.receivedBytes(),
                counters.reads(),
                counters.sentBytes(),
                counters.writes()));
    }

    @Override
    public List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        return connection == null ? List.of() : connection.unsettled(selection);
    }

    /**
     * Closes the connection from any thread. The request is queued in order with the loop's other messages, so that the
     * client sees the close before any later cancellation of one of its consumers.
     */
    @Override
    public void shutDown(String reason) {
        loop.submit(this::runInTurn, (Runnable) () -> onShutDown(reason));
    }

    private void onShutDown(String reason) {
        if (connection != null) {
            connection.shutDown(reason);
        }
    }

    boolean isOf(String name) {
        return name.equals(user);
    }

    boolean isTo(String name) {
        return name.equals(vhost);
    }

    /** Completes when the socket is closed and the connection has released all its resources. */
    CompletableFuture<?> ended() {
        return end;
    }

    /** Closes the socket without waiting for the client. Thread-safe. */
    void cutOff() {
        ChannelHandlerContext ctx = context;
        if (ctx != null) {
            ctx.close();
        }
    }

    /** Ends the client's stream, if this thread runs the connection's loop. The thread must be stuck. Thread-safe. */
    void disconnectIfOn(Thread stuck) {
        ChannelHandlerContext ctx = context;
        if (ctx != null && !isDisconnected && stuck.equals(socketLoop.runner())) {
            isDisconnected = true;
            SocketShutdown.endOutput(ctx.channel());
        }
    }

    // Output for the connection.

    @Override
    public ByteBuf reserve(int bytes) {
        if (!flushDue) {
            flushDue = true;
            loop.atTurnEnd(flush);
        }
        ByteBuf current = out;
        if (current != null && current.writableBytes() < bytes) {
            write(current); // Growing the buffer would copy it.
            current = null;
        }
        if (current == null) {
            ChannelHandlerContext ctx = context;
            if (ctx == null) {
                throw new IllegalStateException("cannot write before the socket is registered");
            }
            long likely = Math.max(SMALL_BUFFER_BYTES, Math.max(expectedBytes, 2 * turnBytes));
            current = ctx.alloc().directBuffer(Math.max(bytes, (int) Math.min(BUFFER_BYTES, likely)));
            out = current;
        }
        return current;
    }

    /** Hands a buffer to the socket. */
    private void write(ByteBuf buffer) {
        out = null;
        turnBytes += buffer.readableBytes();
        counters.sent(buffer.readableBytes());
        ChannelHandlerContext ctx = context;
        if (ctx != null && lingering == null && !isSocketClosed) {
            ctx.write(buffer, ctx.voidPromise());
        } else {
            buffer.release();
        }
    }

    private void flush() {
        flushDue = false;
        ByteBuf last = out;
        if (last != null) {
            write(last);
        }
        expectedBytes = Math.min(BUFFER_BYTES, Math.max(turnBytes, expectedBytes / 2));
        turnBytes = 0;
        ChannelHandlerContext ctx = context;
        if (ctx != null && !isSocketClosed) {
            ctx.flush();
            if (closing && lingering == null) {
                lingering = new LingeringClose(ctx);
                if (!busy) {
                    unread.clear();
                }
            }
        }
    }

    @Override
    public boolean isWritable() {
        return context != null && context.channel().isWritable();
    }

    @Override
    public long unwrittenBytes() {
        ByteBuf current = out;
        ChannelHandlerContext ctx = context;
        long buffered = current == null ? 0 : current.readableBytes();
        return ctx == null ? buffered : buffered + SendWatch.excessBytes(ctx.channel());
    }

    @Override
    public void resume() {
        if (context != null && !isDecodingDue) {
            isDecodingDue = true;
            socketLoop.execute(this::continueDecoding);
        }
    }

    @Override
    public void read(boolean on) {
        if (context != null) {
            context.channel().config().setAutoRead(on);
        }
    }

    @Override
    public void close() {
        closing = true;
        if (!flushDue) {
            flushDue = true;
            loop.atTurnEnd(flush);
        }
    }

    // Information for operators.

    @Override
    public void named(String clientName) {
        // The name is untrusted: it must not forge log lines or fill the log.
        String line = clientName.replaceAll("\\p{Cntrl}", "?");
        who += " '" + (line.length() <= LOGGED_NAME ? line : line.substring(0, LOGGED_NAME) + "…") + "'";
    }

    @Override
    public void opened(String newUser, String newVhost) {
        user = newUser;
        vhost = newVhost;
        open.add(this);
        VirtualHost entered = broker.catalog().vhost(newVhost);
        if (entered != null) {
            counters.enter(entered.counters().partOf(broker.counters().sockets(loop)));
        }
        broker.counters().events().count(NodeCounters.Event.CONNECTION_OPENED);
        LOG.info("{} {} user '{}' opened vhost '{}'", id, who, newUser, newVhost);
    }

    @Override
    public void failed(String reason) {
        farewell = "connection error";
        isFailureLogged = true;
        LOG.warn("{} {} {}", id, who, reason);
    }

    @Override
    public void closing(String why) {
        farewell = why;
    }

    @Override
    public void tookOver(QueueRecord queue, String consumerTag, String cause) {
        takeovers.log(
                id + " " + who + " has taken over " + queue + " as consumer '" + consumerTag + "', because " + cause,
                loop.nowMillis());
    }

    @Override
    public void removed(String what) {
        AUDIT.info("user '{}' at {} (connection {}): {}", user, who, id, what);
    }

    @Override
    public void channelFailed(int channel, String reason) {
        LOG.warn("{} {} channel {}: {}", id, who, channel, reason);
    }
}
