package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.PlainValues;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source or destination in a broker that is reached over an AMQP connection. It runs on the event loop of
 * the shovel's worker; all blocking calls run on the threads of its {@link OutgoingConnection}.
 */
public final class RemoteEndpoint implements Endpoint {
    private final Request request;
    private final Owner owner;
    private final MessageFormat format;
    private final OutgoingConnection connection;
    private final Timer deadline;

    /** The open channel and its details; null until the endpoint has connected. */
    private @Nullable Opened opened;

    private boolean hasAlarm;
    private boolean isLost;

    /**
     * The result of connecting.
     *
     * @param queue the queue's name; empty if the destination is not a queue
     */
    private record Opened(Channel channel, String queue, long backlog, String cluster) {}

    private RemoteEndpoint(Request request, Owner owner, MessageFormat format, int maxBodyBytes) {
        this.request = request;
        this.owner = owner;
        this.format = format;
        this.connection = new OutgoingConnection(request.uri(), maxBodyBytes, failure -> lost(explain(failure)));
        int millis = connection.timeoutMillis();
        this.deadline = request.loop().schedule(() -> lost("no answer within " + millis + " ms"), millis);
    }

    /**
     * Starts to connect.
     *
     * @param format the message format of AMQP 0-9-1
     * @param maxBodyBytes the size of the largest message that a source may deliver
     */
    public static Endpoint open(Request request, Owner owner, MessageFormat format, int maxBodyBytes) {
        RemoteEndpoint endpoint = new RemoteEndpoint(request, owner, format, maxBodyBytes);
        endpoint.connection.execute(endpoint::connect);
        return endpoint;
    }

    /** Connects, declares the queue if necessary, and opens the channel. Runs on the connection's writer thread. */
    private void connect() throws IOException, TimeoutException {
        Connection client = connection.open("Shovel " + request.shovel().name());
        client.addBlockedListener(reason -> onLoop(() -> setAlarm(true)), () -> onLoop(() -> setAlarm(false)));
        AMQP.Queue.DeclareOk queue = declare(client);
        Channel channel = client.createChannel();
        channel.addShutdownListener(signal -> {
            if (!signal.isInitiatedByApplication()) {
                lost(explain(signal));
            }
        });
        if (request.isSource()) {
            channel.basicQos(request.settings().source().prefetch());
        } else {
            channel.confirmSelect();
        }
        Map<String, Object> server = client.getServerProperties();
        Opened result = new Opened(
                channel,
                queue == null ? Objects.requireNonNullElse(request.end().queue(), "") : queue.getQueue(),
                queue == null ? 0 : queue.getMessageCount(),
                String.valueOf(server.get("product")).equals("JumpMQ")
                        ? String.valueOf(server.get("cluster_name"))
                        : "");
        onLoop(() -> {
            deadline.cancel();
            opened = result;
            owner.opened(result.backlog);
        });
    }

    /**
     * Looks up this endpoint's queue, and declares it if it is missing. If the endpoint is a source and names an
     * exchange, it declares a temporary queue and binds it to that exchange. Returns null without asking the broker if
     * the endpoint is a destination exchange, or a predeclared queue whose message count is not needed.
     */
    private AMQP.Queue.@Nullable DeclareOk declare(Connection client) throws IOException, TimeoutException {
        ShovelSettings.End end = request.end();
        String name = end.queue();
        if (name == null ? !request.isSource() : end.isPredeclared() && !request.needsBacklog()) {
            return null;
        } else if (name != null) {
            try (Channel channel = client.createChannel()) {
                return channel.queueDeclarePassive(name);
            } catch (IOException e) {
                if (end.isPredeclared() || !isNotFound(e)) {
                    throw e;
                }
            }
        }
        Map<String, @Nullable Object> arguments = PlainValues.of(end.queueArguments());
        try (Channel channel = client.createChannel()) {
            if (name != null) {
                return channel.queueDeclare(name, /* durable= */ true, false, false, arguments);
            }
            AMQP.Queue.DeclareOk temporary = channel.queueDeclare("", false, /* exclusive= */ true, false, arguments);
            channel.queueBind(temporary.getQueue(), end.exchange(), Objects.requireNonNullElse(end.exchangeKey(), ""));
            return temporary;
        }
    }

    private static boolean isNotFound(IOException failure) {
        return failure.getCause() instanceof ShutdownSignalException signal
                && signal.getReason() instanceof AMQP.Channel.Close close
                && close.getReplyCode() == AMQP.NOT_FOUND;
    }

    private static String explain(Throwable failure) {
        if (failure instanceof ShutdownSignalException signal
                && signal.getReason() instanceof AMQP.Channel.Close close) {
            return close.getReplyText();
        } else if (failure instanceof ShutdownSignalException signal
                && signal.getReason() instanceof AMQP.Connection.Close close) {
            return close.getReplyText();
        } else if (failure instanceof UnknownHostException) {
            return "unknown host";
        } else if (failure instanceof SSLException) {
            return "TLS failed: " + failure.getMessage();
        } else if (failure.getCause() != null && !(failure instanceof FileSystemException)) {
            return explain(failure.getCause());
        }
        return failure instanceof EOFException
                ? "the connection was closed"
                : Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    private void setAlarm(boolean isBlocked) {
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

    @Override
    public String cluster() {
        return Objects.requireNonNull(opened).cluster;
    }

    @Override
    public boolean hasAlarm() {
        return hasAlarm;
    }

    @Override
    public Transfer.Source source() {
        Opened end = Objects.requireNonNull(opened);
        return new RemoteSource(this, request, connection, end.channel, end.queue, format);
    }

    @Override
    public Transfer.Target target(boolean isCopy, Function<Delivery, Message> prepare) {
        Function<Delivery, Message> converted = prepare.andThen(message -> message.in(format));
        return new RemoteTarget(
                this,
                connection,
                Objects.requireNonNull(opened).channel,
                !request.settings().mayDiscard(),
                isCopy ? converted.andThen(Exemption::grant) : converted);
    }

    @Override
    public void close() {
        isLost = true;
        deadline.cancel();
        var unused = connection.close();
    }
}
