package io.jumpmq.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslClientHelloHandler;
import io.netty.util.concurrent.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Waits for a client's TLS ClientHello, and then replaces itself with the TLS handlers that suit that client. */
final class ClientHelloReader extends SslClientHelloHandler<Boolean> {
    /** The default limit of Java's TLS for a handshake message. */
    private static final int MAX_HELLO_BYTES = 32 << 10;

    /** The offset of the session id in a ClientHello, after the legacy version and the random bytes. */
    private static final int SESSION_ID_AT = 2 + 32;

    /** The first byte of every TLS 1.3 cipher suite (RFC 8446, B.4). */
    private static final byte TLS_13_SUITE = 0x13;

    /** Creates the handlers of one connection, in pipeline order. */
    interface Handlers {
        List<ChannelHandler> make(ChannelHandlerContext ctx, boolean offersTls13);
    }

    private final Handlers handlers;

    ClientHelloReader(Handlers handlers) {
        super(MAX_HELLO_BYTES);
        this.handlers = handlers;
    }

    @Override
    protected Future<Boolean> lookup(ChannelHandlerContext ctx, @Nullable ByteBuf hello) {
        return ctx.executor().newSucceededFuture(hello != null && offersTls13(hello.slice()));
    }

    /**
     * Whether the hello lists a TLS 1.3 cipher suite. Returns false for a malformed hello, which the TLS handler then
     * refuses.
     */
    private static boolean offersTls13(ByteBuf hello) {
        if (hello.capacity() <= SESSION_ID_AT) {
            return false;
        }
        int first = SESSION_ID_AT + 1 + hello.getUnsignedByte(SESSION_ID_AT) + Short.BYTES;
        if (first > hello.capacity()) {
            return false;
        }
        int end = Math.min(hello.capacity(), first + hello.getUnsignedShort(first - Short.BYTES));
        for (int at = first; at < end; at += Short.BYTES) {
            if (hello.getByte(at) == TLS_13_SUITE) {
                return true;
            }
        }
        return false;
    }

    @Override
    protected void onLookupComplete(ChannelHandlerContext ctx, Future<Boolean> offersTls13) {
        List<ChannelHandler> made = handlers.make(ctx, Boolean.TRUE.equals(offersTls13.getNow()));
        for (int i = made.size() - 1; i >= 0; i--) {
            ctx.pipeline().addAfter(ctx.name(), null, made.get(i));
        }
        ctx.pipeline().remove(this); // Passes the hello on.
    }
}
