package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DefaultConsumer;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The channel on which a {@link RemoteSource} consumes. Only the connection's writer thread may call its methods, apart
 * from {@link #roundTripMillis}.
 *
 * <p>A consumer is always cancelled after its successor has started, because a queue that is auto-delete would
 * otherwise be deleted with its messages.
 */
final class SourceChannel {
    private static final String PRIORITY = "x-priority";

    private final RemoteEndpoint endpoint;
    private final OutgoingConnection connection;
    private final String queue;
    private final Map<String, @Nullable Object> arguments;
    private final StreamPosition position;
    private final Succession succession;
    private @Nullable Channel channel;
    private String consumerTag = "";
    private volatile long roundTripMillis;

    SourceChannel(
            RemoteEndpoint endpoint,
            OutgoingConnection connection,
            String queue,
            Map<String, @Nullable Object> arguments,
            StreamPosition position,
            Succession succession) {
        this.endpoint = endpoint;
        this.connection = connection;
        this.queue = queue;
        this.arguments = arguments;
        this.position = position;
        this.succession = succession;
    }

    /** How long the broker took to start the latest consumer. */
    long roundTripMillis() {
        return roundTripMillis;
    }

    /**
     * Consumes with a prefetch of 1 on a new channel, and closes the previous channel. Closing requeues its deliveries
     * at the head of the queue, whereas basic.nack may put them at the tail.
     *
     * @param requeuing runs just before the previous deliveries are requeued
     */
    void open(Frames.Receiver receiver, Runnable requeuing) throws IOException, TimeoutException {
        Channel previous = channel;
        Map<String, @Nullable Object> continuing =
                previous == null ? position.addToFirst(arguments) : position.addTo(arguments);
        String previousTag = consumerTag;
        boolean overlaps = previous != null && connection.allowsSecondChannel();
        if (previous != null && !overlaps) {
            close(previous, previousTag, requeuing);
        }
        Channel opened = endpoint.openChannel();
        channel = opened;
        connection.receive(opened.getChannelNumber(), receiver);
        consumerTag = overlaps ? succeed(opened, 1, continuing, false) : consume(opened, 1, continuing);
        if (previous != null && overlaps) {
            close(previous, previousTag, requeuing);
        }
    }

    private void close(Channel previous, String tag, Runnable requeuing) throws IOException, TimeoutException {
        previous.basicCancel(tag);
        requeuing.run();
        previous.close();
    }

    /**
     * Replaces the consumer, because RabbitMQ applies a prefetch only to new consumers. The present one must have
     * reached its prefetch: a quorum queue's deliveries to two consumers can arrive out of order.
     *
     * @return false if the present consumer stays, because the {@link Succession} needs a backlog
     */
    boolean setPrefetch(int prefetch) throws IOException, TimeoutException {
        Channel open = Objects.requireNonNull(channel);
        Map<String, @Nullable Object> continuing = position.addTo(arguments);
        String successor =
                !position.isStream() && succession.needsBacklog(open) ? "" : succeed(open, prefetch, continuing, true);
        if (successor.isEmpty()) {
            return false;
        }
        open.basicCancel(consumerTag);
        consumerTag = successor;
        return true;
    }

    private String succeed(Channel on, int prefetch, Map<String, @Nullable Object> continuing, boolean isOptional)
            throws IOException {
        if (position.isStream()) { // Each consumer of a stream gets all messages.
            return consume(on, prefetch, continuing);
        }
        return succession.start(
                on,
                hasPrecedence -> consume(on, prefetch, hasPrecedence ? withNextPriority(continuing) : continuing),
                isOptional);
    }

    private static Map<String, @Nullable Object> withNextPriority(Map<String, @Nullable Object> usual) {
        Map<String, @Nullable Object> raised = new HashMap<>(usual);
        long priority = usual.get(PRIORITY) instanceof Number given ? given.longValue() : 0;
        raised.put(PRIORITY, Math.min(priority, Long.MAX_VALUE - 1) + 1);
        return raised;
    }

    private String consume(Channel on, int prefetch, Map<String, @Nullable Object> consumerArguments)
            throws IOException {
        on.basicQos(prefetch);
        long startNanos = System.nanoTime();
        String started = on.basicConsume(
                queue,
                /* autoAck= */ false,
                consumerArguments,
                new DefaultConsumer(on) {
                    @Override
                    public void handleCancel(String tag) {
                        endpoint.lost("the broker cancelled the consumer: queue '" + queue
                                + "' was deleted or is unavailable, or its consumer timeout has passed");
                    }
                });
        roundTripMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        return started;
    }

    /** Whether the queue has no ready message. */
    boolean isQueueEmpty() throws IOException {
        return Objects.requireNonNull(channel).queueDeclarePassive(queue).getMessageCount() == 0;
    }

    /** Acknowledges these deliveries, and with {@code multiple} all earlier ones. */
    void acknowledge(List<Long> tags, boolean multiple) throws IOException {
        for (long tag : tags) {
            Objects.requireNonNull(channel).basicAck(tag, multiple);
        }
    }

    /** Cancels the consumer without waiting for the answer, which may follow many deliveries. */
    void cancel() throws IOException {
        if (channel != null && channel.isOpen() && !consumerTag.isEmpty()) {
            channel.asyncRpc(new AMQP.Basic.Cancel.Builder()
                    .consumerTag(consumerTag)
                    .nowait(true)
                    .build());
        }
    }
}
