package io.jumpmq.cli.demo;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A temporary queue with numbered consumers. It records which consumer processes each key, and
 * which keys are processed out of order. One thread drives it; the client's threads deliver.
 */
final class KeyedWorkload {
    /** The header that carries a message's key. */
    static final String KEY_HEADER = "order";

    /** One delivery in so many is requeued. */
    static final int REQUEUE_ONE_IN = 100;

    private static final int PREFETCH = 50;
    private static final int MAX_UNPROCESSED = 2_000;
    private static final long TIMEOUT_SECONDS = 60;

    private final Connection connection;
    private final Channel publishing;
    private final String queue = "jumpmq-demo-" + UUID.randomUUID();
    private final Map<Integer, Worker> workers = new HashMap<>();
    private final Semaphore window = new Semaphore(MAX_UNPROCESSED);
    private int published;

    // Guarded by this.
    private final SplittableRandom random = new SplittableRandom();
    private final BitSet processed = new BitSet();
    private final BitSet keysOutOfOrder = new BitSet();
    private final int[] newestByKey;
    private final int[] consumerByKey;

    KeyedWorkload(Connection connection, Map<String, Object> queueArguments, int keys) throws IOException {
        this.connection = connection;
        this.newestByKey = new int[keys];
        this.consumerByKey = new int[keys];
        this.publishing = connection.createChannel();
        publishing.queueDeclare(queue, false, true, false, queueArguments);
    }

    static String name(int consumer) {
        return "worker-" + consumer;
    }

    void join(int consumer) throws IOException {
        Worker worker = new Worker(consumer, connection.createChannel());
        workers.put(consumer, worker);
        worker.channel.basicQos(PREFETCH);
        worker.channel.basicConsume(
                queue,
                false,
                name(consumer),
                false,
                false,
                Map.of("x-member-id", name(consumer)),
                (tag, delivery) -> process(worker, delivery),
                tag -> {});
    }

    /** The consumer gets no more messages, and finishes those that it has. */
    void cancel(int consumer) throws IOException {
        Objects.requireNonNull(workers.remove(consumer)).channel.basicCancel(name(consumer));
    }

    /** The consumer stops at once, and its channel closes with unacknowledged messages. */
    void crash(int consumer) throws IOException {
        Worker worker = Objects.requireNonNull(workers.remove(consumer));
        synchronized (this) {
            worker.hasCrashed = true;
        }
        worker.channel.abort();
    }

    /** Publishes {@code burst} consecutive messages for each key in a range. */
    void publish(int fromKey, int toKey, int burst) throws IOException, InterruptedException, TimeoutException {
        for (int key = fromKey; key < toKey; key++) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .headers(Map.of(KEY_HEADER, "order-" + key))
                    .build();
            acquire(burst);
            for (int i = 0; i < burst; i++) {
                ByteBuffer body =
                        ByteBuffer.allocate(2 * Integer.BYTES).putInt(key).putInt(published++);
                publishing.basicPublish("", queue, properties, body.array());
            }
        }
    }

    /** Waits until every published message has been processed. */
    void awaitProcessed() throws InterruptedException, TimeoutException {
        acquire(MAX_UNPROCESSED);
        window.release(MAX_UNPROCESSED);
    }

    private void acquire(int messages) throws InterruptedException, TimeoutException {
        if (!window.tryAcquire(messages, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new TimeoutException();
        }
    }

    private synchronized void process(Worker worker, Delivery delivery) throws IOException {
        long tag = delivery.getEnvelope().getDeliveryTag();
        if (worker.hasCrashed) {
            return;
        } else if (random.nextInt(REQUEUE_ONE_IN) == 0) {
            worker.channel.basicNack(tag, false, true);
            return;
        }
        ByteBuffer body = ByteBuffer.wrap(delivery.getBody());
        int key = body.getInt();
        int number = body.getInt();
        worker.channel.basicAck(tag, false);
        if (number < newestByKey[key]) {
            keysOutOfOrder.set(key);
        } else {
            newestByKey[key] = number;
            consumerByKey[key] = worker.number;
        }
        if (!processed.get(number)) {
            processed.set(number);
            worker.processed++;
            window.release();
        }
    }

    /** By key, the consumer that processed its newest message. */
    synchronized int[] consumerByKey() {
        return consumerByKey.clone();
    }

    /** How many keys had a message processed after a newer one, since the last call. */
    synchronized int takeKeysOutOfOrder() {
        int count = keysOutOfOrder.cardinality();
        keysOutOfOrder.clear();
        return count;
    }

    /** How many messages a consumer has processed since the last call. */
    synchronized int takeProcessedBy(int consumer) {
        Worker worker = Objects.requireNonNull(workers.get(consumer));
        int count = worker.processed;
        worker.processed = 0;
        return count;
    }

    private static final class Worker {
        final int number;
        final Channel channel;
        boolean hasCrashed;
        int processed;

        Worker(int number, Channel channel) {
            this.number = number;
            this.channel = channel;
        }
    }
}
