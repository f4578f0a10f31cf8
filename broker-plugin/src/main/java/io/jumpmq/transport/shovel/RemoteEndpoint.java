package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.shovel.StreamBookmark;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.PlainValues;
import io.jumpmq.watch.InternalErrors;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source or destination in a broker that is reached over an AMQP connection. It runs on the event loop of
 * the shovel's worker; all blocking calls run on the threads of its {@link OutgoingConnection}.
 */
public final class RemoteEndpoint implements Endpoint {
    /** A broker drops a silent client after two heartbeats, and RabbitMQ may notice that one heartbeat late. */
    private static final int SILENT_HEARTBEATS = 3;

    private static final long POLL_MILLIS = 250;

    private final Request request;
    private final Owner owner;
    private final Wiring wiring;
    private final OutgoingConnection connection;

    /** The timeout for connecting, and then the wait for the previous worker's consumer. */
    private Timer timer;

    /** The open channel and its details; null until the endpoint has connected. */
    private @Nullable Opened opened;

    /** Counts the messages that the source or the target holds; null if it counts none. */
    private ShovelMemory.@Nullable Account memory;

    private @Nullable RemoteSource source;
    private boolean hasAlarm;
    private boolean isLost;

    /** Set by the writer thread if the source exchange is read through a temporary queue. */
    private volatile String warning = "";

    /**
     * What the endpoints of a node share.
     *
     * @param format the message format of AMQP 0-9-1
     * @param toUtf8 checks encoded properties, and percent-encodes those that are not UTF-8
     * @param maxBodyBytes the size of the largest message that a source may deliver
     * @param withOneConsumer the shovels whose source has refused a second consumer. Any thread may use the set
     * @param founder see {@link RemoteBuffer}
     */
    public record Wiring(
            MessageFormat format,
            UnaryOperator<byte[]> toUtf8,
            int maxBodyBytes,
            ShovelMemory memory,
            Set<Shovel> withOneConsumer,
            NodeId founder) {}

    /**
     * The result of connecting.
     *
     * @param channel the channel of a destination; a source opens its own
     * @param queue the queue's name; empty if the destination is not a queue
     * @param mayLookUp whether the user may ask for the queue's numbers of messages and consumers
     */
    private record Opened(@Nullable Channel channel, String queue, boolean mayLookUp, String cluster) {}

    private RemoteEndpoint(Request request, Owner owner, Wiring wiring) {
        this.request = request;
        this.owner = owner;
        this.wiring = wiring;
        this.connection = new OutgoingConnection(request.uri(), wiring.maxBodyBytes, this::failed);
        int millis = connection.timeoutMillis();
        this.timer = request.loop().schedule(() -> lost("no answer within " + millis + " ms"), millis);
    }

    /** Starts to connect. */
    public static Endpoint open(Request request, Owner owner, Wiring wiring) {
        RemoteEndpoint endpoint = new RemoteEndpoint(request, owner, wiring);
        endpoint.connection.execute(endpoint::connect);
        return endpoint;
    }

    /** Connects, declares the queue if necessary, and opens the channel. Runs on the connection's writer thread. */
    private void connect() throws IOException, TimeoutException {
        Connection client = connection.open(
                "Shovel " + request.shovel().name(), request.shovel().loginAt(request.uri()));
        AMQP.Queue.DeclareOk queue = declare();
        Channel channel = null;
        if (!request.isSource()) {
            client.addBlockedListener(reason -> onLoop(() -> setAlarm(true)), () -> onLoop(() -> setAlarm(false)));
            channel = openChannel();
            channel.confirmSelect();
        }
        Map<String, Object> server = client.getServerProperties();
        Opened result = new Opened(
                channel,
                queue == null ? Objects.requireNonNullElse(request.end().queue(), "") : queue.getQueue(),
                queue != null,
                String.valueOf(server.get("product")).equals("JumpMQ")
                        ? String.valueOf(server.get("cluster_name"))
                        : "");
        int heartbeatSeconds =
                client.getHeartbeat() > 0 ? client.getHeartbeat() : OutgoingConnection.DEFAULT_HEARTBEAT_SECONDS;
        long waitMillis = request.isSource() && request.isTakeover() ? SILENT_HEARTBEATS * 1000L * heartbeatSeconds : 0;
        onLoop(() -> openWhenUnused(result, queue, request.loop().nowMillis() + waitMillis));
    }

    /**
     * Reports the endpoint as open once its queue has no consumer, or the time has come. After a takeover, a consumer
     * may be that of the previous worker on a stalled node. Its messages are older than the ready ones, and the queue's
     * length omits them, until the other broker drops that connection.
     */
    private void openWhenUnused(Opened result, AMQP.Queue.@Nullable DeclareOk queue, long latestMillis) {
        timer.cancel();
        if (queue == null || queue.getConsumerCount() == 0 || request.loop().nowMillis() >= latestMillis) {
            opened = result;
            owner.opened(queue == null ? 0 : queue.getMessageCount());
            return;
        }
        OutgoingConnection.Call lookUp = () -> {
            AMQP.Queue.DeclareOk current = declare();
            onLoop(() -> openWhenUnused(result, current, latestMillis));
        };
        timer = request.loop().schedule(() -> connection.execute(lookUp), POLL_MILLIS);
    }

    /** Opens a channel whose failure is the endpoint's. Only the writer thread may call it. */
    Channel openChannel() throws IOException {
        Channel channel = connection.openChannel();
        channel.addShutdownListener(signal -> {
            if (!signal.isInitiatedByApplication()) {
                lost(explain(signal));
            }
        });
        return channel;
    }

    /**
     * Looks up this endpoint's queue, and declares it if it is missing. If the endpoint is a source and names an
     * exchange, it binds a buffer to that exchange. Returns null if the endpoint is a destination exchange, or
     * a predeclared queue that the user may not look up and whose message count is not needed.
     */
    private AMQP.Queue.@Nullable DeclareOk declare() throws IOException, TimeoutException {
        ShovelSettings.End end = request.end();
        String name = end.queue();
        if (name == null) {
            return request.isSource() ? bindBuffer() : null;
        } else if (!end.isPredeclared()) {
            return declareIfMissing(name, PlainValues.of(end.queueArguments()));
        }
        try {
            return lookUp(name);
        } catch (IOException e) {
            if (!request.needsBacklog() && isRefusal(e, AMQP.ACCESS_REFUSED)) {
                return null;
            }
            throw e;
        }
    }

    private AMQP.Queue.DeclareOk lookUp(String queue) throws IOException, TimeoutException {
        try (Channel channel = connection.openChannel()) {
            return channel.queueDeclarePassive(queue);
        }
    }

    private AMQP.Queue.DeclareOk declareIfMissing(String queue, Map<String, @Nullable Object> arguments)
            throws IOException, TimeoutException {
        try {
            return lookUp(queue);
        } catch (IOException e) {
            if (!isRefusal(e, AMQP.NOT_FOUND)) {
                throw e;
            }
        }
        try (Channel channel = connection.openChannel()) {
            return channel.queueDeclare(queue, /* durable= */ true, false, false, arguments);
        }
    }

    /** A user whose permissions were made for RabbitMQ's shovel may use only server-named queues, and gets a temporary one. */
    private AMQP.Queue.DeclareOk bindBuffer() throws IOException, TimeoutException {
        RemoteBuffer buffer = new RemoteBuffer(request, wiring.founder);
        try {
            AMQP.Queue.DeclareOk durable = declareIfMissing(buffer.name(), buffer.arguments());
            try (Channel channel = connection.openChannel()) {
                buffer.bind(channel, buffer.name());
            }
            return durable;
        } catch (IOException e) {
            if (!isRefusal(e, AMQP.ACCESS_REFUSED)) {
                throw e;
            }
        }
        warning = "it reads its src-exchange through a temporary queue, and so loses messages whenever it is"
                + " disconnected: give its user the permissions to configure, write and read queue '" + buffer.name()
                + "' in the other broker, and restart the shovel";
        try (Channel channel = connection.openChannel()) {
            AMQP.Queue.DeclareOk temporary = channel.queueDeclare("", false, /* exclusive= */ true, false, Map.of());
            buffer.bind(channel, temporary.getQueue());
            return temporary;
        }
    }

    static boolean isRefusal(IOException failure, int replyCode) {
        return failure.getCause() instanceof ShutdownSignalException signal
                && signal.getReason() instanceof AMQP.Channel.Close close
                && close.getReplyCode() == replyCode;
    }

    static String explain(Throwable failure) {
        if (failure instanceof ShutdownSignalException signal
                && signal.getReason() instanceof AMQP.Channel.Close close) {
            return close.getReplyText();
        } else if (failure instanceof ShutdownSignalException signal
                && signal.getReason() instanceof AMQP.Connection.Close close) {
            return close.getReplyText();
        } else if (failure instanceof UnknownHostException) {
            return "unknown host";
        } else if (failure instanceof TimeoutException) {
            return "the broker did not answer in time";
        } else if (failure instanceof SSLException) {
            return "TLS failed: " + failure.getMessage();
        } else if (failure.getCause() != null && !(failure instanceof FileSystemException)) {
            return explain(failure.getCause());
        }
        return failure instanceof EOFException
                ? "the connection was closed"
                : Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    /** Records whether the other broker blocks the destination, or the source waits for memory. */
    void setAlarm(boolean isBlocked) {
        hasAlarm = isBlocked;
        owner.alarmChanged();
    }

    /** Runs an action on the loop, unless the endpoint has failed or closed by then. May be called from any thread. */
    void onLoop(Runnable action) {
        request.loop()
                .submit(
                        (Runnable submitted) -> {
                            if (!isLost) {
                                submitted.run();
                            }
                        },
                        action);
    }

    /** Marks the endpoint as failed, and tells its owner. May be called from any thread. */
    void lost(String reason) {
        onLoop(() -> {
            isLost = true;
            owner.lost(reason);
        });
    }

    /** As {@link #lost}, for a failure of the connection, which may be a refused login. */
    private void failed(Throwable failure) {
        InternalErrors.logIfInternal("a shovel's call to another broker", failure);
        if (failure instanceof AuthenticationFailureException) {
            onLoop(() -> {
                isLost = true;
                owner.refused(explain(failure));
            });
        } else {
            lost(explain(failure));
        }
    }

    /** Stops the shovel, because its source has a message that it can never receive. */
    void halt(String reason) {
        onLoop(() -> {
            isLost = true;
            owner.halted(reason);
        });
    }

    @Override
    public String cluster() {
        return Objects.requireNonNull(opened).cluster;
    }

    @Override
    public String warning() {
        return warning;
    }

    @Override
    public boolean hasAlarm() {
        return hasAlarm;
    }

    @Override
    public Transfer.Source source(StreamBookmark bookmark) {
        ShovelMemory.Account account = wiring.memory.open(request.shovel());
        memory = account;
        Opened open = Objects.requireNonNull(opened);
        source = new RemoteSource(this, request, connection, open.queue, open.mayLookUp, bookmark, account, wiring);
        return source;
    }

    @Override
    public void ifEmpty(Runnable action) {
        Objects.requireNonNull(source).ifEmpty(action);
    }

    @Override
    public Transfer.Target target(boolean isCopy, Function<Delivery, Message> prepare) {
        Function<Delivery, Message> converted = prepare.andThen(message -> message.republishedIn(wiring.format));
        // A source with a connection counts each message until this target has answered it.
        if (request.settings().source().end().uris().stream().anyMatch(ShovelUri::isLocal)) {
            memory = wiring.memory.open(request.shovel());
        }
        return new RemoteTarget(
                this,
                request.loop(),
                connection,
                Objects.requireNonNull(Objects.requireNonNull(opened).channel),
                memory,
                !request.settings().mayDiscard(),
                isCopy ? converted.andThen(Exemption::grant) : converted);
    }

    @Override
    public void close() {
        isLost = true;
        timer.cancel();
        if (memory != null) {
            memory.close();
        }
        var unused = connection.close();
    }
}
