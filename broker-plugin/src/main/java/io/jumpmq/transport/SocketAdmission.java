package io.jumpmq.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Closes the sockets beyond a limit as soon as a listener has accepted them. A check on the socket's own event loop
 * would come too late, because any number of sockets can wait for a busy loop.
 */
public final class SocketAdmission extends ChannelInboundHandlerAdapter {

    private final Predicate<Channel> tryAdd;
    private final Runnable remove;

    /**
     * Creates the handler for one listening channel.
     *
     * @param tryAdd counts a socket, or returns false
     * @param remove is called when a counted socket has closed
     */
    public SocketAdmission(Predicate<Channel> tryAdd, Runnable remove) {
        this.tryAdd = tryAdd;
        this.remove = remove;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
        Channel channel = (Channel) accepted;
        if (tryAdd.test(channel)) {
            admit(ctx, channel);
        } else {
            channel.unsafe().closeForcibly(); // It has no event loop yet.
        }
    }

    private void admit(ChannelHandlerContext ctx, Channel channel) {
        AtomicBoolean isCounted = new AtomicBoolean(true);
        Runnable removeOnce = () -> {
            if (isCounted.getAndSet(false)) {
                remove.run();
            }
        };
        channel.closeFuture().addListener(closed -> removeOnce.run());
        ctx.fireChannelRead(channel);
        // If Netty cannot set a socket's options or hand it to a loop, it closes it without completing the close
        // future.
        if (!channel.isOpen()) {
            removeOnce.run();
        }
    }
}
