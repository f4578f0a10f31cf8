package io.jumpmq.management.http;

import io.undertow.connector.PooledByteBuffer;
import io.undertow.server.Connectors;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.SameThreadExecutor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.xnio.ChannelListener;
import org.xnio.IoUtils;
import org.xnio.channels.StreamSourceChannel;

/**
 * Reads a request's body on the I/O thread as it arrives. It reads a limited amount per turn, to be fair to other
 * connections.
 */
final class RequestBody implements ChannelListener<StreamSourceChannel> {
    private static final int READS_PER_TURN = 4;

    private final HttpServerExchange exchange;
    private int maxBytes;
    private Consumer<ByteBuffer> into;
    private Runnable whole = () -> {};
    private Consumer<HttpError> failed = failure -> {};
    private @Nullable StreamSourceChannel channel;
    private volatile long receivedBytes;

    RequestBody(HttpServerExchange exchange, int maxBytes, Consumer<ByteBuffer> into) {
        this.exchange = exchange;
        this.maxBytes = maxBytes;
        this.into = into;
    }

    long receivedBytes() {
        return receivedBytes;
    }

    /** Starts reading. One of the two callbacks is later called as an Undertow request handler. */
    void receive(Runnable onWhole, Consumer<HttpError> onFailure) {
        whole = onWhole;
        failed = onFailure;
        exchange.dispatch(SameThreadExecutor.INSTANCE, () -> {
            if (exchange.getRequestContentLength() > maxBytes) {
                fail(tooLarge());
            } else {
                read();
            }
        });
    }

    /** Discards up to {@code max} further bytes of the body after the response was sent, and ends the exchange. */
    void ignore(int max) {
        maxBytes = max;
        receivedBytes = 0;
        into = ByteBuffer::clear;
        whole = exchange::endExchange;
        failed = failure -> IoUtils.safeClose(exchange.getConnection());
        read();
    }

    @Override
    public void handleEvent(StreamSourceChannel readable) {
        readable.suspendReads();
        read();
    }

    private void read() {
        if (channel == null) {
            channel = exchange.getRequestChannel();
            channel.getReadSetter().set(this);
        }
        try {
            if (readSome(channel)) {
                Connectors.executeRootHandler(unused -> whole.run(), exchange);
            }
        } catch (HttpError e) {
            fail(e);
        } catch (IOException e) {
            fail(HttpError.badRequest("cannot read the request body: " + e.getMessage()));
        }
    }

    /** Reads what has arrived, and returns whether the body is complete. */
    private boolean readSome(StreamSourceChannel source) throws IOException {
        try (PooledByteBuffer pooled =
                exchange.getConnection().getByteBufferPool().allocate()) {
            ByteBuffer buffer = pooled.getBuffer();
            for (int i = 0; i < READS_PER_TURN; i++) {
                int read = source.read(buffer.clear());
                if (read < 0) {
                    return true;
                } else if (read == 0) {
                    break;
                }
                take(buffer.flip());
            }
        }
        source.resumeReads(); // More may have arrived, but other connections go first.
        return false;
    }

    private void take(ByteBuffer bytes) {
        long received = receivedBytes + bytes.remaining();
        receivedBytes = received;
        if (received > maxBytes) {
            throw tooLarge();
        }
        into.accept(bytes);
    }

    private HttpError tooLarge() {
        return new HttpError(413, "payload_too_large", "the request body exceeds the limit of " + maxBytes + " bytes");
    }

    private void fail(HttpError failure) {
        Connectors.executeRootHandler(unused -> failed.accept(failure), exchange);
    }
}
