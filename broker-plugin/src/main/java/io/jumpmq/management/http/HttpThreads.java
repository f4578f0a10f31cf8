package io.jumpmq.management.http;

import io.undertow.UndertowOptions;
import io.undertow.connector.ByteBufferPool;
import io.undertow.protocols.ssl.UndertowXnioSsl;
import io.undertow.server.DefaultByteBufferPool;
import io.undertow.server.HttpHandler;
import io.undertow.server.handlers.HttpContinueReadHandler;
import io.undertow.server.protocol.http.HttpOpenListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xnio.ChannelListener;
import org.xnio.ChannelListeners;
import org.xnio.OptionMap;
import org.xnio.Options;
import org.xnio.Sequence;
import org.xnio.SslClientAuthMode;
import org.xnio.StreamConnection;
import org.xnio.Xnio;
import org.xnio.XnioExecutor;
import org.xnio.XnioWorker;
import org.xnio.channels.AcceptingChannel;

/**
 * The threads and connection limits that all HTTP servers share. They are separate from the threads that move messages.
 *
 * <p>One I/O thread serves the sockets of all clients, answers cheap requests, and never blocks. Slow work runs in a
 * {@link #pool}, whose threads never wait for a socket, so that no client can keep one of them busy.
 */
public final class HttpThreads implements AutoCloseable {
    /**
     * The largest request body. It fits the definitions of 100,000 queues, but is lower on a small heap, since parsed
     * JSON is many times as large as its text.
     */
    static final int LARGEST_BODY =
            (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 32);

    /** The size limit of a request's headers. The longest OAuth 2 token takes 20,000 bytes as a Basic password. */
    private static final int MAX_HEADER_BYTES = 24 << 10;

    private static final int BUFFER_BYTES = 16 << 10;
    private static final int POOLED_BUFFERS = 64;
    private static final int BUFFERS_PER_THREAD = 4;
    private static final int IDLE_MILLIS = 60_000;

    /**
     * The time limit for a request's headers, from their first byte. For a connection's first request, it counts from
     * the accept.
     */
    static final int SLOWEST_HEAD_MILLIS = 10_000;

    /** The maximum number of threads that compute TLS handshakes and read the files of the web pages. */
    private static final int MAX_TASK_THREADS = 4;

    private static final int IDLE_THREAD_SECONDS = 30;

    /** How long a shutdown waits for each group of threads. */
    private static final int STOP_SECONDS = 2;

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.management");

    private final ExecutorService tasks;
    private final XnioWorker worker;
    private final XnioExecutor.Key ticks;
    private final HttpConnections sockets;

    /** Starts the I/O thread, for at most this many connections. */
    public HttpThreads(int maxSockets) throws IOException {
        tasks = pool("jumpmq-http-task", MAX_TASK_THREADS, 4 * maxSockets);
        sockets = new HttpConnections(maxSockets, () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        worker = Xnio.getInstance()
                .createWorkerBuilder()
                .setWorkerName("jumpmq-http")
                .setWorkerIoThreads(1)
                .setExternalExecutorService(tasks)
                .setDaemon(true)
                .build();
        ticks = worker.getIoThread().executeAtInterval(sockets::tick, 1, TimeUnit.SECONDS);
    }

    /**
     * A pool for slow work, whose threads start on demand.
     *
     * @param waiting how many tasks may wait; further tasks are rejected
     */
    public static ExecutorService pool(String name, int threads, int waiting) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, IDLE_THREAD_SECONDS, TimeUnit.SECONDS, new ArrayBlockingQueue<>(waiting), task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        pool.setRejectedExecutionHandler((task, unused) -> {
            // A task that is rejected after a shutdown can be dropped, because its connection is about to be closed.
            if (!pool.isShutdown()) {
                throw new RejectedExecutionException(name + " has " + waiting + " waiting tasks");
            }
        });
        return pool;
    }

    /**
     * Stops a pool: lets its requests finish, and interrupts slow ones. Call it before {@link #close}, since responses
     * need the I/O thread.
     */
    public static void stop(ExecutorService pool) {
        pool.shutdown();
        try {
            if (!pool.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
                pool.shutdownNow();
                pool.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            pool.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    public HttpConnections sockets() {
        return sockets;
    }

    /**
     * Starts a listener. Paths and queries reach the handler as they were sent, undecoded.
     *
     * @param memory the budget for request bodies and responses
     */
    public AcceptingChannel<? extends StreamConnection> listen(
            InetSocketAddress address, @Nullable Https tls, HttpMemory memory, HttpHandler handler) throws IOException {
        ByteBufferPool buffers = new DefaultByteBufferPool(false, BUFFER_BYTES, POOLED_BUFFERS, BUFFERS_PER_THREAD);
        HttpOpenListener http = new HttpOpenListener(
                buffers,
                OptionMap.builder()
                        .set(UndertowOptions.DECODE_URL, false)
                        .set(UndertowOptions.ALLOW_UNESCAPED_CHARACTERS_IN_URL, true)
                        .set(UndertowOptions.MAX_ENTITY_SIZE, -1L) // Each route enforces and reports its own limit.
                        .set(UndertowOptions.MAX_HEADER_SIZE, MAX_HEADER_BYTES)
                        .set(UndertowOptions.IDLE_TIMEOUT, IDLE_MILLIS)
                        .set(UndertowOptions.NO_REQUEST_TIMEOUT, IDLE_MILLIS)
                        .set(UndertowOptions.REQUEST_PARSE_TIMEOUT, SLOWEST_HEAD_MILLIS)
                        .getMap());
        http.setRootHandler(new HttpContinueReadHandler(exchange -> {
            sockets.begin(exchange, memory);
            handler.handleRequest(exchange);
        }));
        ChannelListener<AcceptingChannel<StreamConnection>> accept = accepting(sockets.admitting(http));
        try {
            AcceptingChannel<? extends StreamConnection> server = tls == null
                    ? worker.createStreamConnectionServer(address, accept, SOCKETS)
                    : secure(tls, address, accept);
            server.resumeAccepts();
            return server;
        } catch (IOException e) {
            throw new IOException("cannot listen on " + address + ": " + e.getMessage(), e);
        }
    }

    /**
     * A listener that accepts a connection and passes it on. XNIO's own logs an error if the server was closed while a
     * client connected, which is ordinary when a node stops.
     */
    static ChannelListener<AcceptingChannel<StreamConnection>> accepting(ChannelListener<StreamConnection> next) {
        return server -> {
            try {
                StreamConnection connection = server.accept();
                if (connection != null) {
                    ChannelListeners.invokeChannelListener(connection, next);
                }
            } catch (ClosedChannelException e) {
                LOG.debug("An HTTP listener was closed while a client connected", e);
            } catch (IOException e) {
                LOG.error("Cannot accept an HTTP connection", e);
            }
        };
    }

    private static final OptionMap SOCKETS = OptionMap.builder()
            .set(Options.TCP_NODELAY, true)
            .set(Options.REUSE_ADDRESSES, true)
            .set(Options.BACKLOG, 1000)
            .set(Options.BALANCING_TOKENS, 1)
            .set(Options.BALANCING_CONNECTIONS, 2)
            .getMap();

    @SuppressWarnings({"unchecked", "rawtypes"
    }) // TLS connections are stream connections, so the same listener serves them.
    private AcceptingChannel<? extends StreamConnection> secure(
            Https tls, InetSocketAddress address, ChannelListener<AcceptingChannel<StreamConnection>> accept)
            throws IOException {
        SSLParameters parameters = tls.parameters();
        OptionMap options = OptionMap.builder()
                .addAll(SOCKETS)
                .set(Options.SSL_ENABLED_PROTOCOLS, Sequence.of(parameters.getProtocols()))
                .set(Options.SSL_CLIENT_AUTH_MODE, clientAuthentication(parameters))
                .getMap();
        return new UndertowXnioSsl(
                        Xnio.getInstance(), OptionMap.create(Options.USE_DIRECT_BUFFERS, true), tls.context())
                .createSslConnectionServer(worker, address, (ChannelListener) accept, options);
    }

    private static SslClientAuthMode clientAuthentication(SSLParameters parameters) {
        if (parameters.getNeedClientAuth()) {
            return SslClientAuthMode.REQUIRED;
        }
        return parameters.getWantClientAuth() ? SslClientAuthMode.REQUESTED : SslClientAuthMode.NOT_REQUESTED;
    }

    /** The port that a server is bound to. */
    public static int port(AcceptingChannel<?> server) {
        return ((InetSocketAddress) server.getLocalAddress()).getPort();
    }

    /**
     * Closes all connections, and then stops the threads. The order matters: closing a connection schedules tasks on
     * the I/O thread, which rejects them once it is shutting down.
     */
    @Override
    public void close() {
        ticks.remove();
        stop(tasks);
        CompletableFuture.runAsync(sockets::closeAll, worker.getIoThread())
                .thenRunAsync(() -> {}, worker.getIoThread())
                .completeOnTimeout(null, STOP_SECONDS, TimeUnit.SECONDS)
                .join();
        worker.shutdownNow();
    }
}
