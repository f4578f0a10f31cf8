package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.testing.ExpectedLog;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** However a socket closes, it frees its slot exactly once. */
@SuppressWarnings("FutureReturnValueIgnored") // The client sees the close.
class SocketAdmissionTest {
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final AtomicInteger added = new AtomicInteger();
    private final AtomicInteger removed = new AtomicInteger();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private ServerBootstrap server(Consumer<Channel> initializer) {
        return new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .handler(new SocketAdmission(channel -> added.incrementAndGet() > 0, removed::incrementAndGet))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        initializer.accept(channel);
                    }
                });
    }

    private void assertThatTheSlotIsFreed(ServerBootstrap server) throws Exception {
        InetAddress host = InetAddress.getLoopbackAddress();
        Channel listener = server.bind(host, 0).sync().channel();
        try (Socket client = new Socket(host, ((InetSocketAddress) listener.localAddress()).getPort())) {
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
        loop.submit(() -> {}).sync(); // The turn that closed the socket has ended.
        assertThat(added).hasValue(1);
        assertThat(removed).hasValue(1);
    }

    @Test
    @ExpectedLog("Invalid send size")
    void aSocketWhoseOptionCannotBeSet() throws Exception {
        assertThatTheSlotIsFreed(server(channel -> {}).childOption(ChannelOption.SO_SNDBUF, -1));
    }

    @Test
    @ExpectedLog("no pipeline")
    void aSocketWhoseInitializerFails() throws Exception {
        assertThatTheSlotIsFreed(server(channel -> {
            throw new IllegalStateException("no pipeline");
        }));
    }

    @Test
    void aSocketThatIsClosedAtOnce() throws Exception {
        assertThatTheSlotIsFreed(server(Channel::close));
    }

    @Test
    void aSocketThatIsClosedLater() throws Exception {
        assertThatTheSlotIsFreed(server(channel -> channel.eventLoop().execute(channel::close)));
    }
}
