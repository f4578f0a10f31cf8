package io.jumpmq.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Closes a connection from the broker's side without losing its last output. Closing a socket with unread input sends a
 * reset, and the client's system then discards received data, including the close reason. This class therefore flushes
 * the output, shuts it down (after a close_notify with TLS), and discards input until the client closes its side. Both
 * the time and the discarded bytes are limited. Runs on the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel.
final class LingeringClose {
    private static final long MAX_MILLIS = 5_000;
    private static final long MAX_BYTES = 64 << 20;

    private final ChannelHandlerContext context;
    private final ScheduledFuture<?> deadline;
    private long droppedBytes;

    /** Starts the close. All output must have been written. */
    LingeringClose(ChannelHandlerContext context) {
        this.context = context;
        SslHandler tls = context.pipeline().get(SslHandler.class);
        ChannelFuture said = tls == null ? context.writeAndFlush(Unpooled.EMPTY_BUFFER) : tls.closeOutbound();
        said.addListener(done -> {
            if (!done.isSuccess()) {
                context.close();
            } else if (context.channel().isActive()) {
                endOutput();
            }
        });
        deadline = context.executor().schedule(() -> context.close(), MAX_MILLIS, TimeUnit.MILLISECONDS);
        context.channel().closeFuture().addListener(closed -> deadline.cancel(false));
        context.channel().config().setAutoRead(true);
    }

    private void endOutput() {
        if (context.pipeline().get(SslHandler.class) != null) {
            context.pipeline().remove(SslHandler.class); // Further input is discarded, so it need not be decrypted.
        }
        ((DuplexChannel) context.channel()).shutdownOutput();
    }

    /** Discards received bytes. */
    void drop(ByteBuf input) {
        droppedBytes += input.readableBytes();
        input.release();
        if (droppedBytes > MAX_BYTES) {
            context.close();
        }
    }
}
