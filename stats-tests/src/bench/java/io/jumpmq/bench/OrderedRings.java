package io.jumpmq.bench;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Measures the CPU cost and the pauses of ordered rings on running brokers, which {@code ordered.sh} starts. Arguments:
 * URI, queue type, rounds, seconds per load, and the brokers' process ids. Each object of this class is one ring of 12
 * queues with its publisher and consumers.
 */
public final class OrderedRings {
    private static final int QUEUES = 12;
    private static final int KEYS = 10_000;
    private static final int IN_FLIGHT = 1_000;
    private static final int BODY_BYTES = 1_000;
    private static final int WARM_UP_ROUNDS = 3;
    private static final int CHANGES_PER_ROUND = 6;
    private static final int WINDOW_MILLIS = 250;

    private final String exchange;
    private final Channel publishing;
    private final Semaphore credit = new Semaphore(IN_FLIGHT);
    private final AtomicLong longestNanos = new AtomicLong();
    private int published;

    private OrderedRings(Connection connection, String exchange, boolean ordered, String queueType) throws IOException {
        this.exchange = exchange;
        publishing = connection.createChannel();
        publishing.confirmSelect();
        publishing.exchangeDeclare(
                exchange, "x-consistent-hash", true, false, ordered ? Map.of() : Map.of("x-ordered", false));
        for (int i = 0; i < QUEUES; i++) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(
                    exchange + i,
                    true,
                    false,
                    false,
                    Map.of("x-queue-type", queueType, "x-queue-leader-locator", "balanced"));
            channel.queueBind(exchange + i, exchange, "1");
            channel.basicQos(IN_FLIGHT);
            channel.basicConsume(
                    exchange + i,
                    false,
                    (tag, delivery) -> {
                        long sent = ByteBuffer.wrap(delivery.getBody()).getLong();
                        longestNanos.accumulateAndGet(System.nanoTime() - sent, Math::max);
                        channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                        credit.release();
                    },
                    tag -> {});
        }
    }

    public static void main(String[] arguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(arguments[0]);
        String queueType = arguments[1];
        int rounds = Integer.parseInt(arguments[2]);
        int seconds = Integer.parseInt(arguments[3]);
        List<ProcessHandle> brokers = Stream.of(arguments)
                .skip(4)
                .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
                .toList();
        try (Connection clients = factory.newConnection();
                Connection operator = factory.newConnection()) {
            OrderedRings ordered = new OrderedRings(clients, "ordered", true, queueType);
            OrderedRings plain = new OrderedRings(clients, "plain", false, queueType);
            System.out.println(brokers.size() + " node(s), " + queueType + " queues; medians, with their range");
            compareCpu(ordered, plain, brokers, rounds, seconds);
            measurePauses(
                    ordered, new OrderedRings(clients, "other", true, queueType), operator.createChannel(), rounds);
        }
    }

    /**
     * Compares the CPU per message of an ordered and a plain ring. The machine's speed drifts, so the rings take turns,
     * and each goes first in every other round.
     */
    private static void compareCpu(
            OrderedRings ordered, OrderedRings plain, List<ProcessHandle> brokers, int rounds, int seconds)
            throws Exception {
        List<Double> micros = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
            boolean plainFirst = round % 2 == 0;
            double first = (plainFirst ? plain : ordered).cpuMicros(brokers, seconds);
            double second = (plainFirst ? ordered : plain).cpuMicros(brokers, seconds);
            if (round >= 0) {
                micros.add(plainFirst ? first : second);
                ratios.add(plainFirst ? second / first : first / second);
            }
        }
        print("CPU per message with x-ordered=false, microseconds", micros);
        print("CPU per message by default, ratio", ratios);
    }

    private double cpuMicros(List<ProcessHandle> brokers, int seconds) throws Exception {
        long cpuBefore = cpuNanos(brokers);
        int before = published;
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        while (System.nanoTime() - end < 0) {
            publish();
        }
        takeLongestMillis();
        return (cpuNanos(brokers) - cpuBefore) / 1e3 / (published - before);
    }

    private static long cpuNanos(List<ProcessHandle> brokers) {
        return brokers.stream()
                .mapToLong(
                        broker -> broker.info().totalCpuDuration().orElseThrow().toNanos())
                .sum();
    }

    /**
     * Measures the longest latency of both rings while one changes. Time windows with and without a change alternate;
     * those without show the machine's own pauses.
     */
    private static void measurePauses(OrderedRings changed, OrderedRings other, Channel operator, int rounds)
            throws Exception {
        Map<String, List<Double>> longest = new TreeMap<>();
        for (int change = -CHANGES_PER_ROUND; change < rounds * CHANGES_PER_ROUND; change++) {
            for (boolean changes : List.of(true, false)) {
                publishPaced(changed, other, WINDOW_MILLIS / 5);
                if (changes) {
                    operator.queueBindNoWait(
                            changed.exchange + 0, changed.exchange, change % 2 == 0 ? "3" : "1", Map.of());
                }
                publishPaced(changed, other, WINDOW_MILLIS * 4 / 5);
                for (OrderedRings ring : List.of(changed, other)) {
                    double millis = ring.takeLongestMillis();
                    String name = ring.exchange + " ring " + (changes ? "during a change" : "between changes");
                    if (change >= 0) {
                        longest.computeIfAbsent(name, unused -> new ArrayList<>())
                                .add(millis);
                    }
                }
            }
        }
        longest.forEach((name, millis) -> print("longest latency of the " + name + ", ms", millis));
    }

    /** Publishes one message every millisecond to each ring. */
    private static void publishPaced(OrderedRings one, OrderedRings other, int millis) throws Exception {
        long start = System.nanoTime();
        for (int i = 1; i <= millis; i++) {
            one.publish();
            other.publish();
            LockSupport.parkNanos(start + TimeUnit.MILLISECONDS.toNanos(i) - System.nanoTime());
        }
    }

    private void publish() throws Exception {
        acquire(1);
        byte[] body = ByteBuffer.allocate(BODY_BYTES).putLong(System.nanoTime()).array();
        publishing.basicPublish(
                exchange, "key-" + published++ % KEYS, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
    }

    /** Waits for all deliveries, and returns the longest latency since the last call. */
    private double takeLongestMillis() throws Exception {
        acquire(IN_FLIGHT);
        credit.release(IN_FLIGHT);
        return longestNanos.getAndSet(0) / 1e6;
    }

    private void acquire(int messages) throws Exception {
        if (!credit.tryAcquire(messages, 1, TimeUnit.MINUTES)) {
            throw new TimeoutException("ring '" + exchange + "' has stopped delivering");
        }
    }

    private static void print(String name, List<Double> values) {
        Collections.sort(values);
        System.out.printf(
                Locale.ROOT,
                "%s: %.2f (%.2f to %.2f)%n",
                name,
                values.get(values.size() / 2),
                values.get(0),
                values.get(values.size() - 1));
    }
}
