package io.jumpmq.cli.demo;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A temporary queue or ring with numbered consumers. It records which consumer processes each key, and
 * which keys are processed out of order. One thread drives it; the client's threads deliver.
 */
final class KeyedWorkload implements AutoCloseable {
    /** The header that carries a message's key. */
    static final String KEY_HEADER = "order";

    /** The header that carries a message's tenant. */
    static final String TENANT_HEADER = "account";

    /** The consumers of {@link #onQueue} requeue one in this many deliveries. */
    static final int REQUEUE_ONE_IN = 100;

    private static final int PREFETCH = 50;
    private static final int MAX_UNPROCESSED = 2_000;
    private static final long TIMEOUT_SECONDS = 60;

    /**
     * The {@code x-expires} of the demo's elastic queue. Such a queue cannot be exclusive, so it would otherwise remain
     * if the demo is killed.
     */
    private static final int EXPIRES_MILLIS = 60_000;

    private enum Kind {
        PLAIN_QUEUE,
        ELASTIC_QUEUE,
        RING
    }

    /** What the consumers do with a delivery. */
    interface Handler {
        int prefetch();

        /** How long this consumer works on a delivery before {@link #process} decides the outcome. */
        int workMillis(int consumer);

        /** Returns true to acknowledge the message with this number, and false to requeue it. */
        boolean process(int consumer, int key, int number);
    }

    /** A handler that takes no time, and requeues at random. */
    private static final class QuickHandler implements Handler {
        private final SplittableRandom random = new SplittableRandom();

        @Override
        public int prefetch() {
            return PREFETCH;
        }

        @Override
        public int workMillis(int consumer) {
            return 0;
        }

        @Override
        public boolean process(int consumer, int key, int number) {
            return random.nextInt(REQUEUE_ONE_IN) != 0;
        }
    }

    private final Connection connection;
    private final Channel publishing;
    private final Handler handler;
    private final Kind kind;

    /** The name of the queue, or of the ring's exchange. */
    private final String destination = "jumpmq-demo-" + UUID.randomUUID();

    private final Map<Integer, Worker> workers = new HashMap<>();
    private final Semaphore window = new Semaphore(MAX_UNPROCESSED);
    private int published;

    // Guarded by this.
    private final BitSet processed = new BitSet();
    private final BitSet keysOutOfOrder = new BitSet();
    private final int[] newestByKey;
    private final int[] consumerByKey;

    private KeyedWorkload(Connection connection, Kind kind, int keys, Handler handler) throws IOException {
        this.connection = connection;
        this.kind = kind;
        this.handler = handler;
        this.newestByKey = new int[keys];
        this.consumerByKey = new int[keys];
        this.publishing = connection.createChannel();
    }

    /**
     * Creates a workload on an exclusive queue, with consumers that take no time. The queue is deleted with the
     * connection, so the workload need not be closed.
     */
    static KeyedWorkload onQueue(Connection connection, Map<String, Object> arguments, int keys) throws IOException {
        Kind kind = arguments.containsKey("x-elastic") ? Kind.ELASTIC_QUEUE : Kind.PLAIN_QUEUE;
        KeyedWorkload workload = new KeyedWorkload(connection, kind, keys, new QuickHandler());
        workload.publishing.queueDeclare(workload.destination, false, true, false, arguments);
        return workload;
    }

    /** A queue with the defaults of {@code x-queue-type=elastic}, and further arguments. */
    static KeyedWorkload onElasticType(Connection connection, Map<String, Object> further, int keys, Handler handler)
            throws IOException {
        KeyedWorkload workload = new KeyedWorkload(connection, Kind.ELASTIC_QUEUE, keys, handler);
        Map<String, Object> arguments = new HashMap<>(further);
        arguments.putAll(Map.of("x-queue-type", "elastic", "x-hash-header", KEY_HEADER, "x-expires", EXPIRES_MILLIS));
        workload.publishing.queueDeclare(workload.destination, true, false, false, arguments);
        return workload;
    }

    /** A consistent-hash exchange, to which each consumer binds an exclusive queue of its own. */
    static KeyedWorkload onRing(Connection connection, int keys, Handler handler) throws IOException {
        KeyedWorkload workload = new KeyedWorkload(connection, Kind.RING, keys, handler);
        workload.publishing.exchangeDeclare(
                workload.destination, "x-consistent-hash", false, true, Map.of("hash-header", KEY_HEADER));
        return workload;
    }

    static String name(int consumer) {
        return "worker-" + consumer;
    }

    void join(int consumer) throws IOException {
        Worker worker = new Worker(consumer, connection.createChannel());
        workers.put(consumer, worker);
        String queue = destination;
        if (kind == Kind.RING) {
            queue = worker.channel.queueDeclare().getQueue();
            worker.channel.queueBind(queue, destination, "1");
        }
        worker.channel.basicQos(handler.prefetch());
        worker.channel.basicConsume(
                queue,
                false,
                name(consumer),
                false,
                false,
                kind == Kind.ELASTIC_QUEUE ? Map.of("x-member-id", name(consumer)) : Map.of(),
                (tag, delivery) -> receive(worker, delivery),
                tag -> {});
    }

    /** Cancels a consumer, which still finishes the messages that it has. */
    void cancel(int consumer) throws IOException {
        Objects.requireNonNull(workers.remove(consumer)).channel.basicCancel(name(consumer));
    }

    /** Stops a consumer at once, and closes its channel with unacknowledged messages. */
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
            publish(key, Map.of(KEY_HEADER, "order-" + key), burst);
        }
    }

    /** Publishes one message of a tenant. */
    void publish(String tenant, int key) throws IOException, InterruptedException, TimeoutException {
        publish(key, Map.of(KEY_HEADER, "order-" + key, TENANT_HEADER, tenant), 1);
    }

    private void publish(int key, Map<String, Object> headers, int burst)
            throws IOException, InterruptedException, TimeoutException {
        AMQP.BasicProperties properties =
                new AMQP.BasicProperties.Builder().headers(headers).build();
        acquire(burst);
        for (int i = 0; i < burst; i++) {
            ByteBuffer body = ByteBuffer.allocate(2 * Integer.BYTES).putInt(key).putInt(published++);
            publishing.basicPublish(kind == Kind.RING ? destination : "", destination, properties, body.array());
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

    /**
     * Processes a delivery after its simulated work time. It uses a timer instead of sleeping, because all consumers
     * share the client's few threads.
     */
    private void receive(Worker worker, Delivery delivery) throws IOException {
        int millis = handler.workMillis(worker.number);
        if (millis == 0) {
            process(worker, delivery);
            return;
        }
        CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    try {
                        process(worker, delivery);
                    } catch (IOException | ShutdownSignalException e) {
                        // The connection is lost, which the next publish reports.
                    }
                });
    }

    private synchronized void process(Worker worker, Delivery delivery) throws IOException {
        if (worker.hasCrashed) {
            return;
        }
        long tag = delivery.getEnvelope().getDeliveryTag();
        ByteBuffer body = ByteBuffer.wrap(delivery.getBody());
        int key = body.getInt();
        int number = body.getInt();
        if (!handler.process(worker.number, key, number)) {
            worker.channel.basicNack(tag, false, true);
            return;
        }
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

    /** Stops the consumers, and deletes the queue or ring with its backlog. */
    @Override
    public void close() throws IOException {
        for (int consumer : List.copyOf(workers.keySet())) {
            crash(consumer);
        }
        if (kind == Kind.RING) {
            publishing.exchangeDelete(destination);
        } else {
            publishing.queueDelete(destination);
        }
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
