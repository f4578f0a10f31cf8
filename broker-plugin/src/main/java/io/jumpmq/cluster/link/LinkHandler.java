package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.cluster.link.Links.Service;
import io.jumpmq.watch.InternalErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Netty handler of one socket between nodes. It passes received bytes and timer ticks to the socket's {@link
 * LinkMachine}, and writes the machine's output. It runs on one loop. An accepted socket starts on the first loop, and
 * moves to the loop that its first frame selects.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failure shows as the closing of the channel.
final class LinkHandler extends ChannelInboundHandlerAdapter implements LinkOutput {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /** Output is passed to the socket in buffers of at most about this size. */
    private static final int BUFFER_BYTES = 64 << 10;

    private static final int SMALL_BUFFER_BYTES = 1 << 10;

    /** How long a closing socket waits for its goodbye frame to be sent. */
    private static final int GOODBYE_MILLIS = 1_000;

    /** Creates the {@link LinkMachine} for a new connection. */
    interface Beginning {
        LinkMachine begin(LinkOutput out, long nowMillis);
    }

    private final Coalescing.Source reads = new Coalescing.Source();
    private final NettyLinks links;
    private final Beginning beginning;

    /** The outgoing connection that this socket belongs to; null if the peer has connected. */
    private final @Nullable Outgoing caller;

    private final String where;
    private final Runnable flush = this::flush;
    private volatile Loop loop;
    private @Nullable LaneAcceptor service;
    private @Nullable LinkMachine machine;
    private @Nullable ChannelHandlerContext context;
    private @Nullable ByteBuf unread;
    private @Nullable ByteBuf written;
    private int expectedBytes = SMALL_BUFFER_BYTES;
    private @Nullable ScheduledFuture<?> ticking;
    private @Nullable NodeIdentity admitted;
    private boolean isFlushDue;
    private boolean isFlushingEarly;
    private boolean isClosing;
    private LinkException loss = new LinkException(Refusal.OTHER, "the connection was closed");

    LinkHandler(NettyLinks links, Loop loop, String where, @Nullable Outgoing caller, Beginning beginning) {
        this.links = links;
        this.loop = loop;
        this.where = where;
        this.caller = caller;
        this.beginning = beginning;
    }

    // Socket events.

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        context = ctx;
        links.connected(this);
        loop.run(() -> machine = beginning.begin(this, loop.nowMillis()));
        scheduleTick(ctx);
    }

    /** Schedules the next tick. All connections tick at the same moments, so that an idle node seldom wakes up. */
    private void scheduleTick(ChannelHandlerContext ctx) {
        long untilNext = LinkMachine.TICK_MILLIS - loop.wallMillis() % LinkMachine.TICK_MILLIS;
        ticking = ctx.executor()
                .schedule(
                        () -> {
                            scheduleTick(ctx);
                            tell(its -> its.onTick(loop.nowMillis()));
                        },
                        untilNext,
                        TimeUnit.MILLISECONDS);
    }

    private void tell(Consumer<LinkMachine> what) {
        LinkMachine its = machine;
        if (its != null) {
            loop.run(() -> what.accept(its));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf read = (ByteBuf) message;
        if (isClosing) {
            read.release();
            return;
        }
        Coalescing coalescing = links.sockets().coalescing(loop);
        if (coalescing != null) {
            coalescing.found(reads, read.readableBytes());
        }
        tell(its -> take(its, read));
        read.release();
    }

    /**
     * Passes received bytes to the machine. A frame that arrives in parts is reassembled, and all others are read in
     * place.
     */
    private void take(LinkMachine its, ByteBuf read) {
        while (read.isReadable() && !isClosing) {
            ByteBuf begun = unread;
            if (begun != null) {
                begun.writeBytes(read, Math.min(Frames.missingBytes(begun), read.readableBytes()));
                its.onBytes(begun, loop.nowMillis());
                if (!begun.isReadable()) {
                    begun.release();
                    unread = null;
                }
                continue;
            }
            its.onBytes(read, loop.nowMillis());
            if (read.isReadable() && !isClosing) {
                int expected = read.readableBytes() + Frames.missingBytes(read);
                unread = context().alloc().buffer(expected).writeBytes(read);
            }
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        LinkMachine its = machine;
        if (its == null || !ctx.channel().isWritable()) {
            return;
        }
        if (isFlushingEarly) {
            defer(its::onWritable); // A direct call would start a new turn inside the current one.
        } else {
            tell(LinkMachine::onWritable);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        loss = explain(cause);
        ctx.close();
        InternalErrors.logIfInternal("serving a link to another node", cause);
    }

    private LinkException explain(Throwable failure) {
        if (!(failure instanceof DecoderException && failure.getCause() instanceof SSLException tls)) {
            return new LinkException(Refusal.OTHER, NettyLinks.reasonOf(failure));
        } else if (caller == null && tls instanceof NotSslRecordException) {
            // The peer has asked for TLS, and sends nothing else unencrypted but a goodbye if the answer is late.
            return new LinkException(Refusal.OTHER, "the peer gave up before TLS began");
        }
        return new LinkException(Refusal.TLS_FAILED, "TLS handshake failed: " + tls.getMessage());
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        links.disconnected(this);
        if (ticking != null) {
            ticking.cancel(false);
        }
        tell(its -> its.onClosed(loss));
        if (unread != null) {
            unread.release();
            unread = null;
        }
        if (written != null) {
            written.release();
            written = null;
        }
    }

    /** Ends the connection, and tells the peer why. Any thread may call it. */
    void end(LinkException reason) {
        ChannelHandlerContext ctx = context;
        if (ctx != null) {
            ctx.channel().eventLoop().execute(() -> tell(its -> its.end(reason)));
        }
    }

    /**
     * Sends a heartbeat at once if this socket belongs to the given loop: see {@link Links#keepAlive}. Call it on that
     * loop.
     */
    void keepAliveIfOn(Loop busy) {
        if (loop == busy && machine != null && machine.sendHeartbeat()) {
            isFlushingEarly = true;
            handOver();
            context().flush();
            isFlushingEarly = false;
        }
    }

    /** Waits until the socket is closed, with a timeout. */
    void awaitEnd() {
        ChannelHandlerContext ctx = context;
        if (ctx != null) {
            ctx.channel().closeFuture().awaitUninterruptibly(2 * GOODBYE_MILLIS);
        }
    }

    // The methods of LinkOutput.

    @Override
    public ByteBuf reserve(int bytes) {
        if (!isFlushDue) {
            isFlushDue = true;
            loop.atTurnEnd(flush);
        }
        ByteBuf current = written;
        if (current != null && current.writableBytes() < bytes && current.readableBytes() + bytes > BUFFER_BYTES) {
            handOver();
            current = null;
        }
        if (current == null) {
            current = context().alloc().directBuffer(Math.max(bytes, expectedBytes));
            written = current;
        }
        current.ensureWritable(bytes);
        return current;
    }

    private ChannelHandlerContext context() {
        if (context == null) {
            throw new IllegalStateException("write before the socket is connected");
        }
        return context;
    }

    /**
     * Passes the output buffer to the socket. The next buffer is allocated with this one's size, but with no less than
     * half of the previous estimate.
     */
    private void handOver() {
        ByteBuf full = written;
        if (full != null) {
            written = null;
            expectedBytes = Math.max(
                    SMALL_BUFFER_BYTES, Math.min(BUFFER_BYTES, Math.max(full.readableBytes(), expectedBytes / 2)));
            context().write(full, context().voidPromise());
        }
    }

    @Override
    public void write(ByteBuf buffer) {
        handOver();
        context().write(buffer, context().voidPromise());
    }

    private void flush() {
        isFlushDue = false;
        handOver();
        if (isClosing) {
            context().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
            Future<?> deadline =
                    context().executor().schedule(() -> context().close(), GOODBYE_MILLIS, TimeUnit.MILLISECONDS);
            context().channel().closeFuture().addListener(closed -> deadline.cancel(false));
        } else {
            context().flush();
        }
    }

    @Override
    public boolean isWritable() {
        return context().channel().isWritable();
    }

    @Override
    public long unsentBytes() {
        ChannelOutboundBuffer output = context().channel().unsafe().outboundBuffer();
        return (written == null ? 0 : written.readableBytes()) + (output == null ? 0 : output.totalPendingWriteBytes());
    }

    @Override
    public void moveTo(Service wanted, int index) throws LinkException {
        LaneAcceptor acceptor = links.acceptor(wanted);
        if (acceptor == null) {
            throw new LinkException(
                    Refusal.NOT_SERVED, "the accepting node is not ready for " + wanted + " connections");
        }
        service = acceptor;
        Loop target = acceptor.loop(index);
        if (target == loop) {
            defer(() -> tell(LinkMachine::moved));
            return;
        }
        if (ticking != null) {
            ticking.cancel(false);
        }
        Channel channel = context().channel();
        channel.deregister()
                .addListener(left ->
                        links.sockets().eventLoop(target).register(channel).addListener(arrived -> arrivedOn(target)));
    }

    private void arrivedOn(Loop target) {
        loop = target;
        // Do not start the periodic tick on a closed socket, because nothing would ever stop it.
        if (context().channel().isActive()) {
            scheduleTick(context());
            tell(LinkMachine::moved);
        }
    }

    @Override
    public boolean isExposed() {
        return links.isExposed();
    }

    @Override
    public void secure(Encryption encryption) {
        handOver(); // The frames so far must leave unencrypted.
        context().flush();
        SslHandler tls = encryption == Encryption.MUTUAL
                ? new SslHandler(links.tlsEngine(caller != null))
                : links.sockets()
                        .anonymousTls(caller != null)
                        .newHandler(context().alloc());
        context().pipeline().addBefore(context().name(), null, tls);
        context().pipeline().addBefore(context().name(), null, links.sockets().newRecordBatcher());
    }

    @Override
    public byte[] acceptorsCertificate() throws LinkException {
        SSLSession session = context().pipeline().get(SslHandler.class).engine().getSession();
        try {
            Certificate[] chain = caller == null ? session.getLocalCertificates() : session.getPeerCertificates();
            return chain[0].getEncoded();
        } catch (SSLException | CertificateEncodingException e) {
            throw new LinkException(Refusal.TLS_FAILED, "TLS handshake failed: " + e.getMessage());
        }
    }

    @Override
    public void admit(NodeIdentity peer) throws LinkException {
        if (links.peers().enter(peer)) {
            links.log().linked(peer);
        }
        links.suspicion().admitted();
        admitted = peer;
    }

    @Override
    public void opened(NodeIdentity peer, OpenLink link) {
        if (caller != null) {
            links.log().well(where);
            caller.opened(link);
        }
    }

    @Override
    public LaneHandler accept(NodeIdentity peer) {
        return Objects.requireNonNull(service, "only the accepting node accepts lanes")
                .accept(peer.incarnation(), loop);
    }

    @Override
    public void laneOver(boolean hasSucceeded) {
        if (caller != null) {
            caller.laneOver(hasSucceeded);
        }
    }

    @Override
    public void ignored() {
        links.countIgnored();
    }

    @Override
    public void defer(Runnable action) {
        loop.send(loop, Runnable::run, action);
    }

    @Override
    public long nowMillis() {
        return loop.nowMillis();
    }

    @Override
    public void laneFailed(NodeIdentity peer, RuntimeException failure) {
        LOG.warn("Closed a lane to node {}: cannot process a message from it", peer, failure);
    }

    /**
     * Whether the reason for a failed handshake deserves a warning. Nodes that start or stop, and port scans, do not.
     */
    private boolean isTrouble(Refusal refusal) {
        return switch (refusal) {
            case GOODBYE, NOT_SERVED -> false;
            case OTHER -> caller != null;
            default -> true;
        };
    }

    @Override
    public void close(LinkException reason, boolean isPeers) {
        NodeIdentity peer = admitted;
        if (peer != null) {
            if (links.peers().leave(peer)) {
                links.log().unlinked(peer, reason.reason());
            }
        } else if (isTrouble(reason.refusal())) {
            links.log().trouble(where, reason, isPeers, loop.nowMillis());
            if (isPeers && reason.refusal() == Refusal.CLONE) {
                links.suspicion().refused(loop.nowMillis());
            } else if (!isPeers && reason.refusal() == Refusal.INCOMPATIBLE_VERSION) {
                links.noteIncompatible(reason.reason());
            } else if (isPeers && reason.refusal() == Refusal.REPLACED) {
                links.succession().refusedBySuccessor();
            } else if (reason.refusal() == Refusal.REPLACED) {
                links.succession().refusedFormer(where, loop.nowMillis());
            }
        }
        if (caller != null) {
            caller.closed(reason.reason());
        }
        isClosing = true;
        if (context().channel().isActive() && !isFlushDue) {
            isFlushDue = true;
            loop.atTurnEnd(flush);
        }
    }
}
