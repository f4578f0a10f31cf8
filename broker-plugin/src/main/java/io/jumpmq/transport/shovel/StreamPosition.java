package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.broker.message.MessageHeader;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Where a source's next consumer must start if the queue is a stream of RabbitMQ. A stream keeps no position for its
 * consumers, so a new one would otherwise repeat messages or miss them.
 */
final class StreamPosition {
    /** The name of the header in a stream's deliveries, and of the consumer argument. */
    private static final String OFFSET = "x-stream-offset";

    private final OutgoingConnection connection;
    private final String queue;

    /** Written on the reader thread; negative if the latest delivery had no offset. */
    private volatile long nextOffset = -1;

    /** Only the writer thread uses it; null until the broker has been asked. */
    private @Nullable Boolean isStream;

    StreamPosition(OutgoingConnection connection, String queue) {
        this.connection = connection;
        this.queue = queue;
    }

    /** The next consumer starts with this delivery. */
    void setAt(MessageHeader header) {
        nextOffset = header.header(OFFSET) instanceof Long offset ? offset : -1;
    }

    /** The next consumer starts with the message after this delivery. */
    void setAfter(MessageHeader header) {
        nextOffset = header.header(OFFSET) instanceof Long offset ? offset + 1 : -1;
    }

    /** Returns the arguments for the next consumer. Only the writer thread may call it. */
    Map<String, @Nullable Object> addTo(Map<String, @Nullable Object> arguments) throws IOException, TimeoutException {
        long offset = nextOffset;
        if (offset < 0) {
            return arguments;
        }
        if (isStream == null) {
            isStream = acceptsOffset();
        }
        Map<String, @Nullable Object> continuing = new HashMap<>(arguments);
        if (isStream) {
            continuing.put(OFFSET, offset);
        }
        return continuing;
    }

    /** Whether the queue has turned out to be a stream. */
    boolean isStream() {
        return Boolean.TRUE.equals(isStream);
    }

    /**
     * Tries the argument on a channel of its own. The header is no proof of a stream, because a message keeps it when
     * it is shovelled to a queue, and RabbitMQ's queues refuse the argument. The trial consumer is exclusive, so that a
     * broker which ignores the argument refuses it too, and delivers nothing.
     */
    private boolean acceptsOffset() throws IOException, TimeoutException {
        if (!connection.allowsSecondChannel()) {
            return true; // A queue then fails with a reason, whereas a stream would silently lose messages.
        }
        try (Channel trial = connection.openChannel()) {
            trial.basicQos(1);
            trial.basicConsume(
                    queue,
                    /* autoAck= */ false,
                    "",
                    /* noLocal= */ false,
                    /* exclusive= */ true,
                    Map.of(OFFSET, "next"),
                    new DefaultConsumer(trial));
            return true;
        } catch (IOException e) {
            if (RemoteEndpoint.isRefusal(e, AMQP.PRECONDITION_FAILED)
                    || RemoteEndpoint.isRefusal(e, AMQP.ACCESS_REFUSED)) {
                return false;
            }
            throw e;
        }
    }
}
