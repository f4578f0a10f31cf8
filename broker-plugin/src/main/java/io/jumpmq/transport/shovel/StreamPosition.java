package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.shovel.StreamBookmark;
import java.io.IOException;
import java.time.Instant;
import java.util.Date;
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

    /** When an earlier connection began to consume without receiving a message; null if there was none. */
    private final @Nullable Date since;

    /** Written on the reader thread; negative if the latest delivery had no offset. */
    private volatile long nextOffset;

    /** Written on the writer thread; null until the broker has been asked. */
    private volatile @Nullable Boolean isStream;

    StreamPosition(OutgoingConnection connection, String queue, StreamBookmark bookmark) {
        this.connection = connection;
        this.queue = queue;
        this.nextOffset = bookmark.offset().orElse(-1);
        this.since = bookmark.sinceMillis().isPresent()
                ? Date.from(Instant.ofEpochMilli(bookmark.sinceMillis().getAsLong()))
                : null;
    }

    /** The offset in a delivery's header; negative if it has none. */
    static long offsetOf(MessageHeader header) {
        return header.header(OFFSET) instanceof Long offset ? offset : -1;
    }

    /** The next consumer starts with this delivery. */
    void setAt(MessageHeader header) {
        nextOffset = offsetOf(header);
    }

    /** The next consumer starts with the message after this delivery. */
    void setAfter(MessageHeader header) {
        long offset = offsetOf(header);
        nextOffset = offset < 0 ? offset : offset + 1;
    }

    /** Returns the arguments for the connection's first consumer. Only the writer thread may call it. */
    Map<String, @Nullable Object> addToFirst(Map<String, @Nullable Object> arguments)
            throws IOException, TimeoutException {
        Object given = arguments.get(OFFSET);
        boolean startsAtEnd = given == null || given.equals("next") || given.equals("last");
        // Another product may ignore the argument, and deliver a message to the trial consumer.
        if (nextOffset < 0 && (since == null || !startsAtEnd || !connection.isRabbitMq())) {
            return arguments;
        }
        isStream = acceptsOffset();
        return continuing(arguments, nextOffset < 0 ? since : Long.valueOf(nextOffset));
    }

    /** Returns the arguments for a consumer that replaces another. Only the writer thread may call it. */
    Map<String, @Nullable Object> addTo(Map<String, @Nullable Object> arguments) throws IOException, TimeoutException {
        long offset = nextOffset;
        if (offset < 0) {
            return arguments;
        }
        identify();
        return continuing(arguments, offset);
    }

    private Map<String, @Nullable Object> continuing(Map<String, @Nullable Object> arguments, @Nullable Object start) {
        Map<String, @Nullable Object> continuing = new HashMap<>(arguments);
        if (isStream()) {
            continuing.put(OFFSET, start);
        }
        return continuing;
    }

    /**
     * Finds out whether the queue is a stream, after a delivery with an offset. Without a second channel it assumes so:
     * a queue then fails with a reason, whereas a stream would silently lose messages. Only the writer thread may call it.
     */
    void identify() throws IOException, TimeoutException {
        if (isStream == null) {
            isStream = !connection.allowsSecondChannel() || acceptsOffset();
        }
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
