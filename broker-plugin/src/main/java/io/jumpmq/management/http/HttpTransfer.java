package io.jumpmq.management.http;

import io.jumpmq.security.Principal;
import io.undertow.io.IoCallback;
import io.undertow.io.Sender;
import io.undertow.server.HttpServerExchange;
import io.undertow.server.handlers.encoding.AllowedContentEncodings;
import io.undertow.server.handlers.encoding.ContentEncodingRepository;
import io.undertow.server.handlers.encoding.GzipEncodingProvider;
import io.undertow.util.AttachmentKey;
import io.undertow.util.Headers;
import io.undertow.util.SameThreadExecutor;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.xnio.IoUtils;

/**
 * The transfer of one request and its response. It accounts for their memory, and checks that the client sends and
 * receives fast enough.
 *
 * <p>No thread waits for a client: all reading and writing is non-blocking, and the I/O thread continues it when the
 * socket is ready. A refusal is sent without waiting for the body. The rest of the body is then discarded for a short
 * time, so that the client can read the response before the connection closes.
 */
public final class HttpTransfer {
    private static final AttachmentKey<HttpTransfer> KEY = AttachmentKey.create(HttpTransfer.class);
    private static final ContentEncodingRepository PACKED =
            new ContentEncodingRepository().addEncodingHandler("gzip", new GzipEncodingProvider(), 50);

    private static final int MAX_IGNORED_BYTES = 64 << 20;
    private static final long LINGER_MILLIS = 2_000;

    private enum Phase {
        RECEIVING,
        WORKING,
        ANSWERING,
        LINGERING
    }

    private final HttpServerExchange exchange;
    private final ChunkedBuffer request;
    private final ChunkedBuffer answer;
    private Phase phase = Phase.RECEIVING;
    private MinimumRate pace;
    private long phaseMillis;
    private @Nullable RequestBody body;

    private HttpTransfer(HttpServerExchange exchange, HttpMemory memory, long nowMillis) {
        this.exchange = exchange;
        this.request = new ChunkedBuffer(memory);
        this.answer = new ChunkedBuffer(memory);
        this.pace = new MinimumRate(nowMillis);
        this.phaseMillis = nowMillis;
    }

    static HttpTransfer begin(HttpServerExchange exchange, HttpMemory memory, long nowMillis) {
        HttpTransfer transfer = new HttpTransfer(exchange, memory, nowMillis);
        exchange.putAttachment(KEY, transfer);
        return transfer;
    }

    public static HttpTransfer of(HttpServerExchange exchange) {
        return Objects.requireNonNull(exchange.getAttachment(KEY));
    }

    /** Charges the memory of the body and the response to this user. Call it before either is transferred. */
    public void chargeTo(Principal user) {
        request.chargeTo(user);
        answer.chargeTo(user);
    }

    HttpServerExchange exchange() {
        return exchange;
    }

    /**
     * Receives the body, if there is one, and then calls {@code whole} as an Undertow request handler.
     *
     * @param failed called instead of {@code whole}: with 413 if the body exceeds {@code maxBytes}, 503 if memory is
     *     short, or 400 if it cannot be read
     */
    public void receive(int maxBytes, Consumer<byte[]> whole, Consumer<HttpError> failed) {
        if (exchange.isRequestComplete()) {
            whole.accept(new byte[0]);
            return;
        }
        RequestBody coming = new RequestBody(exchange, maxBytes, request::write);
        body = coming;
        coming.receive(() -> whole.accept(request.toBytes()), failed);
    }

    /** Writes the body of a response. */
    public interface Content {
        void writeTo(OutputStream into) throws IOException;
    }

    /**
     * Sends a response, compressed with gzip if the client accepts that.
     *
     * @throws HttpError 503 if memory is short; nothing has been sent then
     */
    public void send(Content content) {
        boolean pack = accepts(exchange);
        try (OutputStream into = pack ? new GZIPOutputStream(answer) : answer) {
            content.writeTo(into);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        } catch (RuntimeException | Error e) {
            answer.discard();
            throw e;
        }
        if (pack) {
            exchange.getResponseHeaders().put(Headers.CONTENT_ENCODING, "gzip");
        }
        send();
    }

    private static boolean accepts(HttpServerExchange exchange) {
        AllowedContentEncodings allowed = PACKED.getContentEncodings(exchange);
        return allowed != null && !allowed.isNoEncodingsAllowed() && !allowed.isIdentity();
    }

    /** Sends the response with what has been buffered, which may be nothing. */
    public void send() {
        if (exchange.isRequestComplete()) {
            finish();
        } else {
            exchange.dispatch(SameThreadExecutor.INSTANCE, this::refuseRest);
        }
    }

    private void finish() {
        if (answer.size() == 0) {
            exchange.endExchange();
        } else {
            exchange.getResponseSender().send(answer.buffers());
        }
    }

    /** Sends the response although the request's body has not arrived completely. */
    private void refuseRest() {
        exchange.setResponseContentLength(answer.size());
        exchange.getResponseSender()
                .send(answer.buffers(), (Sent) sender -> sender.close((Sent) unused -> ignoreRest()));
    }

    /** The next step after a write. If the write fails, the connection is closed instead. */
    private interface Sent extends IoCallback {
        void then(Sender sender);

        @Override
        default void onComplete(HttpServerExchange exchange, Sender sender) {
            then(sender);
        }

        @Override
        default void onException(HttpServerExchange exchange, Sender sender, IOException failure) {
            exchange.endExchange();
            IoUtils.safeClose(exchange.getConnection());
        }
    }

    private void ignoreRest() {
        RequestBody rest = body == null ? new RequestBody(exchange, MAX_IGNORED_BYTES, ByteBuffer::clear) : body;
        rest.ignore(MAX_IGNORED_BYTES);
    }

    /** Whether the client sends or receives too slowly. Call it about once a second. */
    boolean isTooSlow(long nowMillis) {
        Phase now = phase();
        if (now != phase) {
            phase = now;
            pace = new MinimumRate(nowMillis);
            phaseMillis = nowMillis;
        }
        RequestBody coming = body;
        return switch (now) {
            case RECEIVING -> pace.isTooSlow(coming == null ? 0 : coming.receivedBytes(), nowMillis);
            case WORKING -> false; // The client is waiting for the server.
            case ANSWERING -> pace.isTooSlow(exchange.getResponseBytesSent(), nowMillis);
            case LINGERING -> nowMillis - phaseMillis > LINGER_MILLIS;
        };
    }

    private Phase phase() {
        if (exchange.isResponseComplete()) {
            return Phase.LINGERING;
        } else if (exchange.isResponseStarted()) {
            return Phase.ANSWERING;
        }
        return exchange.isRequestComplete() ? Phase.WORKING : Phase.RECEIVING;
    }

    /** Releases the memory when the transfer has completed or failed. */
    void release() {
        request.release();
        answer.release();
    }
}
