package io.jumpmq.transport.shovel;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.impl.ForgivingExceptionHandler;
import com.rabbitmq.client.impl.FrameHandlerFactory;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.watch.InternalErrors;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's connection to another broker. RabbitMQ's Java client blocks, so the connection has two threads: a writer
 * for all calls and heartbeats, and a reader that also runs the client's callbacks. This class keeps the plain socket,
 * because only closing that interrupts every blocked call.
 */
final class OutgoingConnection {
    private static final int CLOSE_MILLIS = 1_000;
    private static final int DEFAULT_TIMEOUT_MILLIS = 30_000;
    static final int DEFAULT_HEARTBEAT_SECONDS = 10;
    private static final int MAX_HEARTBEAT_SECONDS = 65_535;
    private static final ThreadFactory THREADS = new DefaultThreadFactory("jumpmq-shovel", true);

    /** A call to the client library that the writer thread makes. */
    interface Call {
        void run() throws IOException, TimeoutException;
    }

    private final ShovelUri uri;
    private final int maxBodyBytes;
    private final Consumer<Throwable> onFailure;
    private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor(THREADS);

    /** Completes when the connection has closed; null until {@link #close} is called. Only the loop uses this field. */
    private @Nullable CompletableFuture<?> closed;

    /** The client library's connection. Only the writer thread uses it. */
    private @Nullable Connection connection;

    /** The receivers of deliveries, by channel number. */
    private final Map<Integer, Frames.Receiver> receivers = new ConcurrentHashMap<>();

    // This object's lock guards these two fields.
    private @Nullable Socket socket;
    private boolean isCut;

    /**
     * Creates a connection that is not open yet.
     *
     * @param onFailure called on any thread, possibly more than once
     */
    OutgoingConnection(ShovelUri uri, int maxBodyBytes, Consumer<Throwable> onFailure) {
        this.uri = uri;
        this.maxBodyBytes = maxBodyBytes;
        this.onFailure = onFailure;
    }

    int timeoutMillis() {
        int given = number("connection_timeout", 0);
        return given == 0 ? DEFAULT_TIMEOUT_MILLIS : given;
    }

    /** Queues a call for the writer thread, unless the connection is closing. Calls run in order. */
    void execute(Call call) {
        if (closed == null) {
            writer.execute(() -> {
                try {
                    call.run();
                } catch (IOException | TimeoutException | RuntimeException | Error e) {
                    onFailure.accept(e);
                }
            });
        }
    }

    /** Connects and logs in as this user, or else as the default one. Only the writer may call it. */
    Connection open(String name, @Nullable String user) throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory() {
            @Override
            protected synchronized FrameHandlerFactory createFrameHandlerFactory() {
                return (address, connectionName) -> new Frames(
                        uri.isTls() ? OutgoingTls.secure(connect(), uri) : connect(), maxBodyBytes, receivers::get);
            }
        };
        factory.setHost("0.0.0.0"); // A placeholder that needs no DNS lookup; the socket comes from connect().
        factory.setVirtualHost(uri.vhost());
        factory.setUsername(Objects.requireNonNullElse(user, ConnectionFactory.DEFAULT_USER));
        factory.setPassword(Objects.requireNonNullElse(uri.password(), ConnectionFactory.DEFAULT_PASS));
        factory.setSaslConfig(new Logins(uri.mechanisms()));
        factory.setRequestedHeartbeat(Math.min(number("heartbeat", DEFAULT_HEARTBEAT_SECONDS), MAX_HEARTBEAT_SECONDS));
        factory.setRequestedChannelMax(Math.min(number("channel_max", 0), ConnectionFactory.DEFAULT_CHANNEL_MAX));
        factory.setRequestedFrameMax(number("frame_max", 0));
        factory.setMaxInboundMessageBodySize(maxBodyBytes + 1); // The client's limit is exclusive.
        factory.setHandshakeTimeout(2 * timeoutMillis()); // The client allows half of this for each handshake step.
        factory.setChannelRpcTimeout(timeoutMillis());
        factory.setAutomaticRecoveryEnabled(false);
        factory.setThreadFactory(THREADS);
        factory.setHeartbeatExecutor(writer);
        factory.setSharedExecutor(ImmediateEventExecutor.INSTANCE);
        factory.setExceptionHandler(new ForgivingExceptionHandler() {
            @Override
            protected void log(String message, Throwable failure) {
                onFailure.accept(failure);
            }
        });
        connection = factory.newConnection(name);
        return connection;
    }

    /** Opens a channel. Only the writer may call it, after {@link #open}. */
    Channel openChannel() throws IOException {
        return Objects.requireNonNull(connection).createChannel();
    }

    /** Whether two channels may be open at once. Only the writer may call it, after {@link #open}. */
    boolean allowsSecondChannel() {
        return Objects.requireNonNull(connection).getChannelMax() != 1;
    }

    /** Whether the broker is RabbitMQ. Only the writer may call it, after {@link #open}. */
    boolean isRabbitMq() {
        return String.valueOf(
                        Objects.requireNonNull(connection).getServerProperties().get("product"))
                .equals("RabbitMQ");
    }

    /** Passes the deliveries on a channel to this receiver. */
    void receive(int channel, Frames.Receiver receiver) {
        receivers.put(channel, receiver);
    }

    private int number(String option, int otherwise) {
        String value = uri.options().get(option);
        return value == null ? otherwise : Integer.parseInt(value);
    }

    private Socket connect() throws IOException {
        InetAddress[] addresses = InetAddress.getAllByName(uri.host());
        for (int i = 0; ; i++) {
            Socket attempt = newSocket();
            try {
                attempt.setTcpNoDelay(true);
                attempt.connect(
                        new InetSocketAddress(addresses[i], uri.port()),
                        Math.max(1, timeoutMillis() / addresses.length));
                return attempt;
            } catch (IOException e) {
                attempt.close();
                if (i + 1 == addresses.length) {
                    throw e;
                }
            }
        }
    }

    private synchronized Socket newSocket() throws SocketException {
        if (isCut) {
            throw new SocketException("the connection was closed");
        }
        socket = new Socket();
        return socket;
    }

    /**
     * Closes the connection after the queued calls have run, or closes the socket if that takes too long. The result
     * never completes exceptionally.
     */
    CompletableFuture<?> close() {
        if (closed == null) {
            closed = CompletableFuture.runAsync(this::sayGoodbye, writer)
                    .orTimeout(CLOSE_MILLIS, TimeUnit.MILLISECONDS)
                    .handleAsync((done, failure) -> {
                        InternalErrors.logIfInternal("closing a shovel's connection", failure);
                        return cut();
                    });
            writer.shutdown();
        }
        return closed;
    }

    private void sayGoodbye() {
        if (connection != null) {
            connection.abort(CLOSE_MILLIS);
        }
    }

    private synchronized @Nullable Void cut() {
        isCut = true;
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException e) {
            onFailure.accept(e);
        }
        return null;
    }
}
