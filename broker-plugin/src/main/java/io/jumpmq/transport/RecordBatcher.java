package io.jumpmq.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import org.jspecify.annotations.Nullable;

/**
 * Joins the decrypted TLS records of one socket read into one buffer. Java's TLS passes each record on separately, and
 * many clients send one record per message. Without this class, each message would cost a turn of the loop, with its
 * own writes for the delivery and the confirm.
 */
public final class RecordBatcher extends ChannelInboundHandlerAdapter {
    /** A batch is passed on once it has the size of a full read from a plain socket. */
    static final int FULL_BYTES = 64 << 10;

    private @Nullable ByteBuf batch;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf record = (ByteBuf) message;
        batch = batch == null ? record : ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(ctx.alloc(), batch, record);
        if (batch.readableBytes() >= FULL_BYTES) {
            passOn(ctx);
        }
    }

    private void passOn(ChannelHandlerContext ctx) {
        ByteBuf ready = batch;
        if (ready != null) {
            batch = null;
            ctx.fireChannelRead(ready);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        passOn(ctx);
        ctx.fireChannelReadComplete();
    }

    // A close_notify, an error or the end of the socket must not overtake the data before it.

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        passOn(ctx);
        ctx.fireUserEventTriggered(event);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        passOn(ctx);
        ctx.fireExceptionCaught(cause);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        passOn(ctx);
        ctx.fireChannelInactive();
    }
}
