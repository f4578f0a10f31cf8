package io.jumpmq.transport.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.value.PlainValues;
import io.jumpmq.watch.InternalErrors;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The durable queue in which another broker collects the messages of a shovel's source exchange, also while the shovel is
 * disconnected. The queue expires, so that it cannot fill that broker if this cluster never returns.
 */
public final class RemoteBuffer {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long EXPIRY_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final Endpoint.Request request;
    private final String exchange;
    private final String key;
    private final String name;

    /** @param founder the node that has founded this cluster. Equal shovels of two clusters must not share a queue */
    public RemoteBuffer(Endpoint.Request request, NodeId founder) {
        this.request = request;
        this.exchange = Objects.requireNonNull(request.end().exchange());
        this.key = Objects.requireNonNullElse(request.end().exchangeKey(), "");
        String identity = String.join(
                "\0",
                founder.value().toString(),
                request.shovel().vhost(),
                request.shovel().name(),
                exchange,
                key);
        this.name = "shovel-remote-" + UUID.nameUUIDFromBytes(identity.getBytes(UTF_8));
    }

    String name() {
        return name;
    }

    /** The arguments with which a missing queue is declared. */
    Map<String, @Nullable Object> arguments() {
        Map<String, @Nullable Object> arguments =
                new LinkedHashMap<>(PlainValues.of(request.end().queueArguments()));
        arguments.putIfAbsent("x-expires", EXPIRY_MILLIS);
        return arguments;
    }

    void bind(Channel channel, String queue) throws IOException {
        channel.queueBind(queue, exchange, key);
    }

    /** Carries out {@link Endpoint.Connector#releaseBuffer} on a connection of its own. */
    public CompletableFuture<?> release(boolean keepsMessages) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        OutgoingConnection connection = new OutgoingConnection(request.uri(), 0, failure -> {
            InternalErrors.logIfInternal("deleting a shovel's queue in another broker", failure);
            if (done.complete(null)) {
                LOG.warn(
                        "{} cannot delete its queue '{}' at {}: {}; the queue will expire",
                        request.shovel(),
                        name,
                        request.uri(),
                        RemoteEndpoint.explain(failure).replaceAll("\\p{Cc}", "?"));
            }
        });
        connection.execute(() -> {
            connection.open(
                    "Shovel " + request.shovel().name(), request.shovel().loginAt(request.uri()));
            release(connection, keepsMessages);
            done.complete(null);
        });
        return done.thenCompose(unused -> connection.close());
    }

    private void release(OutgoingConnection connection, boolean keepsMessages) throws IOException, TimeoutException {
        try (Channel channel = connection.openChannel()) {
            channel.queueUnbind(name, exchange, key);
            int messages = channel.queueDeclarePassive(name).getMessageCount();
            if (keepsMessages && messages > 0) {
                LOG.warn(
                        "{} has another source now, and leaves {} messages in queue '{}' at {}, which will expire",
                        request.shovel(),
                        messages,
                        name,
                        request.uri());
            } else {
                channel.queueDelete(name);
            }
        } catch (IOException e) {
            // The shovel may never have declared the queue, because it has not used this URI or lacks the permission.
            if (!RemoteEndpoint.isRefusal(e, AMQP.NOT_FOUND) && !RemoteEndpoint.isRefusal(e, AMQP.ACCESS_REFUSED)) {
                throw e;
            }
        }
    }
}
