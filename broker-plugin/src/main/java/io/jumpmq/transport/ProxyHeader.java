package io.jumpmq.transport;

import io.jumpmq.watch.InternalErrors;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProtocolException;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol.AddressFamily;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the PROXY protocol header, version 1 or 2, that precedes a client's own bytes, and then leaves the pipeline.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel.
final class ProxyHeader extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.connection");

    private final Channel channel;
    private final Runnable then;
    private final ScheduledFuture<?> deadline;

    private ProxyHeader(Channel channel, long timeoutMillis, Runnable then) {
        this.channel = channel;
        this.then = then;
        this.deadline = channel.eventLoop()
                .schedule(
                        () -> refuse("no PROXY protocol header within " + timeoutMillis + " ms"),
                        timeoutMillis,
                        TimeUnit.MILLISECONDS);
    }

    /**
     * Awaits the header on a new socket.
     *
     * @param then adds the handlers for the bytes that follow the header
     */
    static void await(Channel channel, long timeoutMillis, Runnable then) {
        channel.pipeline().addLast(new Decoder(), new ProxyHeader(channel, timeoutMillis, then));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        HAProxyMessage header = (HAProxyMessage) message;
        try {
            // A proxy's own health check has no addresses, and keeps those of the socket.
            AddressFamily family = header.proxiedProtocol().addressFamily();
            if (family == AddressFamily.AF_IPv4 || family == AddressFamily.AF_IPv6) {
                new SocketPeer(channel)
                        .proxied(
                                address(header.sourceAddress(), header.sourcePort()),
                                address(header.destinationAddress(), header.destinationPort()));
            }
        } finally {
            header.release();
        }
        then.run();
        ctx.fireChannelActive();
        ctx.pipeline().remove(this);
    }

    private static InetSocketAddress address(String literal, int port) {
        return new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(literal), port);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        deadline.cancel(false);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        InternalErrors.logIfInternal("reading a PROXY protocol header", cause);
        if (cause instanceof HAProxyProtocolException) {
            // The decoder's message is not logged, because it quotes the client's bytes.
            refuse("invalid PROXY protocol header");
        } else {
            ctx.close();
        }
    }

    private void refuse(String reason) {
        if (channel.isActive()) {
            LOG.warn(
                    "Connection from {} refused: {}. With proxy_protocol = true, clients must connect through the proxy",
                    channel.remoteAddress(),
                    reason);
            channel.close();
        }
    }

    /** Refuses a direct client at its first byte. Netty's decoder would wait for more bytes than the client sends. */
    private static final class Decoder extends HAProxyMessageDecoder {
        private boolean started;

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
            ByteBuf bytes = (ByteBuf) message;
            if (!started && bytes.isReadable()) {
                byte first = bytes.getByte(bytes.readerIndex());
                if (first != 'P' && first != '\r') {
                    bytes.release();
                    throw new HAProxyProtocolException();
                }
                started = true;
            }
            super.channelRead(ctx, message);
        }
    }
}
