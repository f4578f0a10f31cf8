package io.jumpmq.bench.suite;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConfirmCallback;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Stops a node with SIGTERM that leads a third of many quorum queues. A client of the first node publishes to all queues
 * in turn, and a client of the second consumes from all. Measures the longest wait for a confirm until the node has
 * exited. Then it starts the node again, and fails if a message was nacked or is missing.
 */
record PlannedRestart(int queues) implements Workload {
    private static final int RESTARTED = 3;
    private static final int PER_SECOND = 2_000;
    private static final int WARM_UP_SECONDS = 10;

    /** A channel that publishes at a fixed rate, and notes how long its confirms take. */
    private static final class Publisher {
        final NavigableMap<Long, Long> sentNanos = new ConcurrentSkipListMap<>();
        final AtomicLong longestNanos = new AtomicLong();
        final AtomicLong nacks = new AtomicLong();
        final Channel channel;
        final List<String> names;
        long sent;

        Publisher(Channel channel, List<String> names) throws IOException {
            this.channel = channel;
            this.names = names;
            ConfirmCallback confirmed = (tag, multiple) -> {
                Map<Long, Long> messages = sentNanos.subMap(multiple ? 0 : tag, true, tag, true);
                long now = System.nanoTime();
                messages.values().forEach(nanos -> longestNanos.accumulateAndGet(now - nanos, Math::max));
                messages.clear();
            };
            channel.addConfirmListener(confirmed, (tag, multiple) -> {
                nacks.incrementAndGet();
                confirmed.handle(tag, multiple);
            });
            channel.confirmSelect();
        }

        /** Publishes while another thread takes a step, and returns the longest wait for a confirm in milliseconds. */
        double publishDuring(Trial.Step step) throws Exception {
            longestNanos.set(0);
            Future<?> done = start(step);
            for (long due = System.nanoTime(); !done.isDone(); due += TimeUnit.SECONDS.toNanos(1) / PER_SECOND) {
                LockSupport.parkNanos(due - System.nanoTime());
                sentNanos.put(channel.getNextPublishSeqNo(), System.nanoTime());
                String queue = names.get((int) (sent++ % names.size()));
                channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, new byte[100]);
            }
            done.get();
            Await.until("all confirms", sentNanos::isEmpty);
            return longestNanos.get() / 1e6;
        }
    }

    @Override
    public Map<Figure, Double> run(Broker broker) throws Exception {
        Topology topology = new Topology("restart", queues);
        Replicas.awaitNodes(broker);
        topology.declare(broker, Replicas.QUORUM);
        Replicas.awaitLeader(broker, topology.queue(queues));
        AtomicLong received = new AtomicLong();
        try (Connection publishing = broker.node(1).connect();
                Connection consuming = broker.node(2).connect()) {
            Channel consumer = consuming.createChannel();
            for (String queue : topology.names()) {
                consumer.basicConsume(
                        queue,
                        (tag, delivery) -> {
                            consumer.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                            received.incrementAndGet();
                        },
                        tag -> {});
            }
            Publisher publisher = new Publisher(publishing.createChannel(), topology.names());
            publisher.publishDuring(() -> TimeUnit.SECONDS.sleep(WARM_UP_SECONDS));
            double pause = publisher.publishDuring(broker.node(RESTARTED)::stop);
            publisher.publishDuring(broker.node(RESTARTED)::restartIfKilled);
            if (publisher.nacks.get() > 0) {
                throw new IOException("the broker sent " + publisher.nacks + " nacks");
            }
            Await.until("all messages to arrive", () -> received.get() >= publisher.sent);
            return Map.of(Figure.PAUSE, pause);
        }
    }

    private static Future<?> start(Trial.Step step) {
        FutureTask<?> task = new FutureTask<>(() -> {
            step.run();
            return null;
        });
        new Thread(task, "step").start();
        return task;
    }
}
