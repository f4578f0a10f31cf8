package io.jumpmq.transport.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Envelope;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.shovel.Endpoint;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.PlainValues;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source that consumes from a queue of another broker. The delivery tag serves as each message's position.
 */
final class RemoteSource implements Transfer.Source {
    /**
     * The reader thread pauses while the unacknowledged messages take this much memory, because the prefetch limits
     * only their number.
     */
    private static final int MAX_HELD_BYTES = 2 * Transfer.WINDOW_BYTES;

    private final RemoteEndpoint endpoint;
    private final Endpoint.Request request;
    private final OutgoingConnection connection;
    private final Channel channel;
    private final String queue;
    private final MessageFormat format;

    /** The memory of the unacknowledged messages. Guarded by this object's lock. */
    private long heldBytes;

    private volatile boolean isStopped;

    RemoteSource(
            RemoteEndpoint endpoint,
            Endpoint.Request request,
            OutgoingConnection connection,
            Channel channel,
            String queue,
            MessageFormat format) {
        this.endpoint = endpoint;
        this.request = request;
        this.connection = connection;
        this.channel = channel;
        this.queue = queue;
        this.format = format;
    }

    @Override
    public void start(Transfer transfer) {
        Map<String, @Nullable Object> arguments =
                PlainValues.of(request.settings().source().consumerArguments());
        connection.execute(() -> channel.basicConsume(
                queue,
                /* autoAck= */ false,
                arguments,
                (tag, delivery) -> receive(transfer, delivery.getEnvelope(), delivery.getBody()),
                tag -> endpoint.lost("queue '" + queue + "' was deleted, or is unavailable")));
    }

    /**
     * Converts a received message, and passes it to the transfer on the loop. Runs on the reader thread; an exception
     * makes the endpoint fail.
     */
    private void receive(Transfer transfer, Envelope envelope, byte[] body) throws InterruptedIOException {
        MessageHeader header = format.header(connection.lastProperties());
        var unused = header.properties(); // Rejects malformed properties before a queue relies on them.
        Message message =
                new Message(envelope.getExchange(), envelope.getRoutingKey().getBytes(UTF_8), header, body);
        Delivery delivery = new Delivery(message, envelope.getDeliveryTag(), 1, 0, 0);
        reserve(message.footprint());
        endpoint.onLoop(() -> {
            if (!isStopped) {
                transfer.offer(delivery);
            }
        });
    }

    private synchronized void reserve(int bytes) throws InterruptedIOException {
        try {
            while (heldBytes >= MAX_HELD_BYTES && !isStopped) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        heldBytes += bytes;
    }

    private synchronized void release(int bytes) {
        heldBytes -= bytes;
        notifyAll();
    }

    @Override
    public void request() {}

    @Override
    public void acknowledge(Delivery delivery) {
        long tag = delivery.position();
        connection.execute(() -> channel.basicAck(tag, false));
        release(delivery.message().footprint());
    }

    /** Stops consuming by closing the connection. The other broker then requeues the unacknowledged messages. */
    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        isStopped = true;
        release(0);
        var unused = connection.close().thenRun(() -> request.loop().submit(Runnable::run, stopped));
    }
}
