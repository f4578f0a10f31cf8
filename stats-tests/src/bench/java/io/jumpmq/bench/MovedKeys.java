package io.jumpmq.bench;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Measures how a ring change under a backlog delays the keys that stay and the keys that move, on a running broker, which
 * {@code ordered.sh} starts. Arguments: URI, queue type, rounds. Each object of this class is one ring with its workers.
 *
 * <p>The ring has four queues, each with one worker. The first queue has a backlog, and the others are idle. A fifth queue
 * joins, or the first one leaves. Then every key gets one more message, whose delay lasts from its publish until it is processed.
 */
public final class MovedKeys {
    private static final int QUEUES = 4;
    private static final int KEYS = 400;
    private static final int BACKLOG = 1_000;
    private static final long JOB_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int PREFETCH = 10;
    private static final String WEIGHT = "100";

    private enum Change {
        ADDING,
        REMOVING
    }

    /** A message that the worker of a queue has processed. */
    private record Done(int key, int queue, boolean isBacklog, double millis) {}

    private final String exchange = "moved-keys-" + UUID.randomUUID();
    private final Channel publishing;
    private final List<Channel> workers = new ArrayList<>();
    private final BlockingQueue<Done> done = new LinkedBlockingQueue<>();

    private MovedKeys(Connection connection, Map<String, Object> arguments, String queueType) throws IOException {
        publishing = connection.createChannel();
        publishing.confirmSelect();
        publishing.exchangeDeclare(exchange, "x-consistent-hash", true, false, arguments);
        for (int queue = 0; queue <= QUEUES; queue++) {
            publishing.queueDeclare(
                    exchange + queue,
                    true,
                    false,
                    false,
                    Map.of("x-queue-type", queueType, "x-queue-leader-locator", "balanced"));
            startWorker(connection.createChannel(), queue);
            if (queue < QUEUES) {
                publishing.queueBind(exchange + queue, exchange, WEIGHT);
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(arguments[0]);
        int rounds = Integer.parseInt(arguments[2]);
        Map<String, List<Double>> rows = new LinkedHashMap<>();
        ExecutorService threads = Executors.newFixedThreadPool(QUEUES + 1);
        try (Connection connection = factory.newConnection(threads)) {
            for (int round = 0; round <= rounds; round++) {
                for (Change change : Change.values()) {
                    for (boolean isOrdered : List.of(true, false)) {
                        String name = change.name().toLowerCase(Locale.ROOT) + " a queue under a backlog, "
                                + (isOrdered ? "by default: " : "with x-ordered=false: ");
                        new MovedKeys(connection, isOrdered ? Map.of() : Map.of("x-ordered", false), arguments[1])
                                .measure(change)
                                .forEach((row, value) -> rows.computeIfAbsent(name + row, unused -> new ArrayList<>())
                                        .add(value));
                    }
                }
            }
        } finally {
            threads.shutdown();
        }
        rows.forEach(MovedKeys::print);
    }

    private void startWorker(Channel channel, int queue) throws IOException {
        workers.add(channel);
        channel.basicQos(PREFETCH);
        channel.basicConsume(
                exchange + queue,
                false,
                (tag, delivery) -> {
                    ByteBuffer body = ByteBuffer.wrap(delivery.getBody());
                    boolean isBacklog = body.get() != 0;
                    if (isBacklog) {
                        LockSupport.parkNanos(JOB_NANOS);
                    }
                    Done job = new Done(body.getInt(), queue, isBacklog, (System.nanoTime() - body.getLong()) / 1e6);
                    channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                    done.add(job);
                },
                tag -> {});
    }

    /** Changes the ring once, deletes it, and returns the figures by name. */
    private Map<String, Double> measure(Change change) throws Exception {
        publish(IntStream.range(0, KEYS), false);
        Map<Integer, Integer> oldQueues = new HashMap<>();
        take(KEYS).forEach(job -> oldQueues.put(job.key(), job.queue()));
        int[] busyKeys =
                IntStream.range(0, KEYS).filter(key -> oldQueues.get(key) == 0).toArray();
        publish(IntStream.range(0, BACKLOG).map(i -> busyKeys[i % busyKeys.length]), true);

        if (change == Change.ADDING) {
            publishing.queueBind(exchange + QUEUES, exchange, WEIGHT);
        } else {
            publishing.queueUnbind(exchange + 0, exchange, WEIGHT);
        }
        publish(IntStream.range(0, KEYS), false);
        List<Done> jobs = take(BACKLOG + KEYS);
        delete();
        return figures(jobs, oldQueues);
    }

    /** Leaves out the keys that stay in the first queue, which are behind its backlog with or without a change. */
    private static Map<String, Double> figures(List<Done> jobs, Map<Integer, Integer> oldQueues) {
        double staying = 0;
        double fromIdle = 0;
        double fromBusy = 0;
        double overtaken = 0;
        boolean[] hasNewer = new boolean[KEYS];
        for (Done job : jobs) {
            int oldQueue = oldQueues.get(job.key());
            if (job.isBacklog()) {
                overtaken += hasNewer[job.key()] ? 1 : 0;
                continue;
            }
            hasNewer[job.key()] = true;
            if (oldQueue == 0) {
                fromBusy = Math.max(fromBusy, job.queue() == 0 ? 0 : job.millis());
            } else if (job.queue() == oldQueue) {
                staying = Math.max(staying, job.millis());
            } else {
                fromIdle = Math.max(fromIdle, job.millis());
            }
        }
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("longest delay of a key that stays, ms", staying);
        figures.put("longest delay of a key that leaves an idle queue, ms", fromIdle);
        figures.put("longest delay of a key that leaves the backlog, ms", fromBusy);
        figures.put("messages out of order", overtaken);
        return figures;
    }

    private void publish(IntStream keys, boolean isBacklog) throws Exception {
        for (int key : keys.toArray()) {
            byte[] body = ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
                    .put((byte) (isBacklog ? 1 : 0))
                    .putInt(key)
                    .putLong(System.nanoTime())
                    .array();
            publishing.basicPublish(exchange, "key-" + key, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
        }
        publishing.waitForConfirmsOrDie(TimeUnit.MINUTES.toMillis(1));
    }

    /** Waits for this many processed messages, and returns them in the order of their processing. */
    private List<Done> take(int count) throws Exception {
        List<Done> jobs = new ArrayList<>();
        while (jobs.size() < count) {
            Done job = done.poll(1, TimeUnit.MINUTES);
            if (job == null) {
                throw new TimeoutException("ring '" + exchange + "' has stopped delivering");
            }
            jobs.add(job);
        }
        return jobs;
    }

    private void delete() throws Exception {
        publishing.exchangeDelete(exchange);
        for (int queue = 0; queue <= QUEUES; queue++) {
            workers.get(queue).close();
            publishing.queueDelete(exchange + queue);
        }
        publishing.close();
    }

    /** Prints the median and the range, without the first round, which warms the broker up. */
    private static void print(String name, List<Double> values) {
        List<Double> sorted = values.stream().skip(1).sorted().toList();
        System.out.printf(
                Locale.ROOT,
                "%s: %.0f (%.0f to %.0f)%n",
                name,
                sorted.get(sorted.size() / 2),
                sorted.get(0),
                sorted.get(sorted.size() - 1));
    }
}
