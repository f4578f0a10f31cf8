package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs clients on every node of a cluster, which reconnect when their node returns. Each node has a publisher that
 * publishes to a ring. Each queue has a consumer, mostly on a node other than the queue's leader. The clients record
 * every message, and report these faults: a confirmed message that never arrives, a message that was never published, a
 * duplicate without the redelivered flag, a message that overtakes an earlier one of its publisher, and a key that
 * changes its queue.
 */
final class ClusterTraffic {
    private static final long PATIENCE_SECONDS = 120;
    private static final int MAX_UNCONFIRMED = 200;
    private static final int PREFETCH = 200;
    private static final int KEYS = 300;
    private static final int MAX_BODY_BYTES = 2_000;
    private static final int BURST = 5;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long RETRY_MILLIS = 150;
    private static final long ACKNOWLEDGE_MILLIS = 20;

    private final String exchange;
    private final boolean areReplicated;
    private final Map<String, Publisher> publishers = new LinkedHashMap<>();
    private final List<Consumer> consumers = new ArrayList<>();
    private final List<String> wrong = Collections.synchronizedList(new ArrayList<>());
    private final AtomicLong redelivered = new AtomicLong();
    private volatile boolean publishes = true;
    private volatile boolean consumes = true;

    /** Starts the clients, for queues without replicas. */
    ClusterTraffic(List<NodeProcess> nodes, String exchange, List<String> queues) {
        this(nodes, exchange, queues, false);
    }

    /**
     * Starts the clients.
     *
     * @param areReplicated whether the queues fail over; if so, a nack or a cancel is a fault, and messages with the
     *     redelivered flag may repeat at any time
     */
    ClusterTraffic(List<NodeProcess> nodes, String exchange, List<String> queues, boolean areReplicated) {
        this.exchange = exchange;
        this.areReplicated = areReplicated;
        for (NodeProcess node : nodes) {
            node.awaitBindings(exchange, queues.size());
            publishers.put(node.name, new Publisher(node));
        }
        for (int i = 0; i < queues.size(); i++) {
            consumers.add(new Consumer(nodes.get(i % nodes.size()), queues.get(i)));
        }
        publishers.values().forEach(publisher -> publisher.thread.start());
        consumers.forEach(consumer -> consumer.thread.start());
    }

    /**
     * Waits until every publisher has a confirm for a message published after this call, and every queue has delivered
     * such a message.
     */
    void awaitProgress() {
        Map<String, Integer> before = new HashMap<>();
        publishers.values().forEach(publisher -> before.put(publisher.name, publisher.published()));
        before.forEach((name, published) -> NodeProcess.await(
                name + " publishes again", () -> publisher(name).lastConfirmed() >= published));
        for (Consumer consumer : consumers) {
            NodeProcess.await(
                    consumer.queue + " delivers again",
                    () -> before.entrySet().stream()
                            .anyMatch(entry -> consumer.newest(entry.getKey()) >= entry.getValue()));
        }
        assertThat(wrong).isEmpty();
    }

    private void refused(String how) {
        if (areReplicated) {
            wrong.add(how);
        }
    }

    private Publisher publisher(String name) {
        return Objects.requireNonNull(publishers.get(name), name);
    }

    /**
     * Stops publishing, waits until everything has been consumed, and fails if the clients have found a fault. All
     * nodes must be up.
     */
    void check() throws InterruptedException {
        publishes = false;
        for (Publisher publisher : publishers.values()) {
            publisher.thread.join();
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (publishers.values().stream().anyMatch(publisher -> publisher.missing() > 0)
                && System.nanoTime() < deadline) {
            TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
        }
        consumes = false;
        for (Consumer consumer : consumers) {
            consumer.thread.join();
        }
        int confirmed = 0;
        int unknown = 0;
        for (Publisher publisher : publishers.values()) {
            confirmed += publisher.confirmed.cardinality();
            unknown += publisher.published() - publisher.confirmed.cardinality();
            assertThat(publisher.lost().stream())
                    .as("confirmed to " + publisher.name + " and lost")
                    .isEmpty();
        }
        System.out.printf(
                "%,d messages confirmed, none lost; of %,d nobody knew the outcome; %,d were delivered again%n",
                confirmed, unknown, redelivered.get());
        assertThat(wrong).isEmpty();
        assertThat(confirmed).isPositive();
    }

    /** Publishes numbered messages through one node. */
    private final class Publisher {
        final String name;
        final Thread thread;
        private final NodeProcess node;
        private final SplittableRandom sizes;

        // Guarded by this. The sets are indexed by message number.
        private final BitSet confirmed = new BitSet();
        private final BitSet delivered = new BitSet();
        private final BitSet acknowledged = new BitSet();
        private final String[] queues = new String[KEYS];
        private int published;

        Publisher(NodeProcess node) {
            this.node = node;
            name = node.name;
            sizes = new SplittableRandom(name.hashCode());
            thread = new Thread(this::run, "publishes to " + name);
        }

        private void run() {
            while (publishes) {
                try (Connection connection = node.connect()) {
                    publish(connection.createChannel());
                } catch (Exception e) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS)); // The node is down.
                }
            }
        }

        private void publish(Channel channel) throws Exception {
            ConcurrentNavigableMap<Long, Integer> open = new ConcurrentSkipListMap<>();
            channel.confirmSelect();
            channel.addConfirmListener(
                    (tag, multiple) -> {
                        Collection<Integer> settled = settled(open, tag, multiple);
                        synchronized (this) {
                            settled.forEach(confirmed::set);
                        }
                        settled.clear();
                    },
                    (tag, multiple) -> {
                        refused("a nack on " + name);
                        settled(open, tag, multiple).clear();
                    });
            // Otherwise a publisher that waits for confirms would not notice that its node is gone.
            while (publishes && channel.isOpen()) {
                for (int i = 0; i < BURST && open.size() < MAX_UNCONFIRMED; i++) {
                    int number = next();
                    open.put(channel.getNextPublishSeqNo(), number);
                    byte[] body = Arrays.copyOf(
                            (name + ":" + number + ";").getBytes(UTF_8), 20 + sizes.nextInt(MAX_BODY_BYTES));
                    channel.basicPublish(
                            exchange, name + "-" + number % KEYS, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
            NodeProcess.await("all that " + name + " was given is answered", () -> open.isEmpty() || !channel.isOpen());
        }

        private static Collection<Integer> settled(
                ConcurrentNavigableMap<Long, Integer> open, long tag, boolean multiple) {
            return (multiple ? open.headMap(tag, true) : open.subMap(tag, true, tag, true)).values();
        }

        private synchronized int next() {
            return published++;
        }

        synchronized int published() {
            return published;
        }

        synchronized int lastConfirmed() {
            return confirmed.length() - 1;
        }

        synchronized void delivered(int number, String queue, boolean marked) {
            String what = name + ":" + number + " from " + queue;
            if (number >= published) {
                wrong.add("nobody has published " + what);
                return;
            }
            if (delivered.get(number)) {
                redelivered.incrementAndGet();
                if (!marked) {
                    wrong.add("not marked as redelivered: " + what);
                }
            }
            delivered.set(number);
            String before = queues[number % KEYS];
            if (before != null && !before.equals(queue)) {
                wrong.add("its key was with " + before + ": " + what);
            }
            queues[number % KEYS] = queue;
        }

        /** Records that a consumer is acknowledging this message, so the broker may remove it from now on. */
        synchronized void acknowledged(int number) {
            acknowledged.set(number);
        }

        synchronized BitSet lost() {
            BitSet lost = (BitSet) confirmed.clone();
            lost.andNot(acknowledged);
            return lost;
        }

        int missing() {
            return lost().cardinality();
        }
    }

    /** Consumes one queue through one node, whether or not that node leads the queue. */
    private final class Consumer {
        final String queue;
        final Thread thread;
        private final NodeProcess node;
        private final Map<String, Integer> newest = new HashMap<>();

        Consumer(NodeProcess node, String queue) {
            this.node = node;
            this.queue = queue;
            thread = new Thread(this::run, "consumes " + queue + " from " + node.name);
        }

        private void run() {
            while (consumes) {
                try (Connection connection = node.connect()) {
                    new Session(this, connection.createChannel()).run();
                } catch (Exception e) {
                    // The consumer's node or the queue's leader is down.
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS));
                }
            }
        }

        private synchronized void note(String publisher, int number) {
            newest.merge(publisher, number, Math::max);
        }

        synchronized int newest(String publisher) {
            return newest.getOrDefault(publisher, -1);
        }
    }

    /** One subscription of a consumer. During it, each message must arrive once, in its publisher's order. */
    private final class Session {
        private final Consumer consumer;
        private final Channel channel;
        private final Map<String, Integer> last = new HashMap<>();

        // Guarded by this.
        private final Map<Publisher, BitSet> unacknowledged = new HashMap<>();
        private long lastTag;
        private boolean isCancelled;

        Session(Consumer consumer, Channel channel) {
            this.consumer = consumer;
            this.channel = channel;
        }

        void run() throws IOException {
            channel.basicQos(PREFETCH);
            channel.basicConsume(consumer.queue, false, (tag, delivery) -> deliver(delivery), tag -> cancel());
            while (consumes && channel.isOpen() && !isCancelled()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ACKNOWLEDGE_MILLIS));
                acknowledge();
            }
        }

        private synchronized void cancel() {
            refused("a cancel of the consumer of " + consumer.queue);
            isCancelled = true;
        }

        private synchronized boolean isCancelled() {
            return isCancelled;
        }

        private synchronized void deliver(Delivery delivery) {
            String text = new String(delivery.getBody(), UTF_8);
            String name = text.substring(0, text.indexOf(':'));
            int number = Integer.parseInt(text.substring(name.length() + 1, text.indexOf(';')));
            Publisher publisher = publisher(name);
            publisher.delivered(number, consumer.queue, delivery.getEnvelope().isRedeliver());
            boolean isOrdered = !(areReplicated && delivery.getEnvelope().isRedeliver());
            Integer before = isOrdered ? last.put(name, number) : null;
            if (before != null && before >= number) {
                wrong.add(name + ":" + number + " after " + before + " from " + consumer.queue
                        + (delivery.getEnvelope().isRedeliver() ? ", redelivered" : ""));
            }
            unacknowledged.computeIfAbsent(publisher, unused -> new BitSet()).set(number);
            lastTag = delivery.getEnvelope().getDeliveryTag();
            consumer.note(name, number);
        }

        private synchronized void acknowledge() throws IOException {
            if (!unacknowledged.isEmpty()) {
                unacknowledged.forEach((publisher, numbers) -> numbers.stream().forEach(publisher::acknowledged));
                unacknowledged.clear();
                channel.basicAck(lastTag, true);
            }
        }
    }
}
