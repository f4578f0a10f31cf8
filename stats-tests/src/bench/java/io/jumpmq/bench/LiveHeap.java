package io.jumpmq.bench;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The client of {@code pauses.sh}, which measures garbage collection pauses with a large live heap. Its consumer leaves
 * the newest messages unacknowledged, so the broker cannot page them out, and each survives into the old generation.
 * The payload is in a header, because a queue frees the body of a message once it has delivered it. Arguments: URI, the
 * gigabytes to hold, the payload's size.
 */
public final class LiveHeap {
    private static final int OVERHEAD_BYTES = 200;
    private static final int IN_FLIGHT_BYTES = 4 << 20;
    private static final int ACK_BATCH = 16;

    private LiveHeap() {}

    public static void main(String[] args) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(args[0]);
        byte[] payload = new byte[Integer.parseInt(args[2])];
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .headers(Map.of("payload", payload))
                .build();
        int footprint = payload.length + OVERHEAD_BYTES;
        long held = (Long.parseLong(args[1]) << 30) / footprint;
        Semaphore window = new Semaphore(1 + IN_FLIGHT_BYTES / footprint);
        try (Connection consuming = factory.newConnection();
                Connection publishing = factory.newConnection()) {
            Channel consumer = consuming.createChannel();
            String queue = consumer.queueDeclare().getQueue();
            DeliverCallback hold = (tag, delivery) -> {
                long oldest = delivery.getEnvelope().getDeliveryTag() - held;
                if (oldest > 0 && oldest % ACK_BATCH == 0) {
                    consumer.basicAck(oldest, true);
                }
                window.release();
            };
            consumer.basicConsume(queue, hold, tag -> {});
            Channel publisher = publishing.createChannel();
            for (long sent = 0; sent < 2 * held; sent++) {
                if (!window.tryAcquire(1, TimeUnit.MINUTES)) {
                    throw new TimeoutException("no delivery for a minute: the messages may exceed the watermark");
                }
                ByteBuffer.wrap(payload).putLong(sent); // Make each payload unique, or the broker would share one copy.
                publisher.basicPublish("", queue, properties, new byte[0]);
            }
        }
    }
}
