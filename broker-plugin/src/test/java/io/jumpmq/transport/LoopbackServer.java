package io.jumpmq.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** A test server on the loopback address for one connection. It is closed when its event loop stops. */
final class LoopbackServer {
    private LoopbackServer() {}

    /** Starts a server and connects to it. {@code onRead} must release or pass on what it gets. */
    static Socket connect(
            EventLoop thread, CompletableFuture<Channel> accepted, BiConsumer<ChannelHandlerContext, Object> onRead)
            throws IOException, InterruptedException {
        Channel server = new ServerBootstrap()
                .group(thread)
                .channel(EventLoops.serverChannel())
                .childHandler(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelActive(ChannelHandlerContext context) {
                        accepted.complete(context.channel());
                    }

                    @Override
                    public void channelRead(ChannelHandlerContext context, Object read) {
                        onRead.accept(context, read);
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel();
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), ((InetSocketAddress) server.localAddress()).getPort());
        socket.setSoTimeout(60_000);
        return socket;
    }
}
