package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Publishers and consumers of a ring that check the order of each key. The caller's thread both publishes messages and
 * processes deliveries. It keeps a backlog, and serves the queues in random order, so that a message overtakes an older
 * one of its key whenever the broker allows that.
 */
final class KeyOrderLoad {
    private static final int KEYS = 600;
    private static final int BACKLOG = 2_000;
    private static final int PREFETCH = 50;

    private record Inbox(Channel channel, Deque<Delivery> deliveries) {}

    private final String exchange;
    private final Random random;
    private final List<Channel> publishers = new ArrayList<>();
    private final List<Inbox> inboxes = new ArrayList<>();
    private final Semaphore delivered = new Semaphore(0);
    private final BitSet processed = new BitSet();
    private final int[] newestByKey = new int[KEYS];
    private final List<String> overtaken = new ArrayList<>();
    private int published;

    /** Each connection publishes a share of the keys, and consumes a share of the queues. */
    KeyOrderLoad(List<Connection> connections, String exchange, List<String> queues, long seed) throws IOException {
        this.exchange = exchange;
        this.random = new Random(seed);
        for (Connection connection : connections) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            publishers.add(channel);
        }
        for (String queue : queues) {
            Inbox inbox = new Inbox(
                    connections.get(inboxes.size() % connections.size()).createChannel(),
                    new ConcurrentLinkedDeque<>());
            inboxes.add(inbox);
            inbox.channel.basicQos(PREFETCH);
            inbox.channel.basicConsume(
                    queue,
                    false,
                    (tag, delivery) -> {
                        inbox.deliveries.add(delivery);
                        delivered.release();
                    },
                    tag -> {});
        }
    }

    /** Refills the backlog, and processes one delivery. */
    void step() throws Exception {
        for (int end = processed.cardinality() + BACKLOG; published < end; published++) {
            int key = published % KEYS;
            publishers
                    .get(key % publishers.size())
                    .basicPublish(
                            exchange,
                            "key-" + key,
                            MessageProperties.MINIMAL_PERSISTENT_BASIC,
                            ByteBuffer.allocate(Integer.BYTES).putInt(published).array());
        }
        process();
    }

    /** Processes one delivery and checks its order. A failover may repeat a message; only its first delivery counts. */
    private void process() throws Exception {
        assertThat(delivered.tryAcquire(Timeouts.SECONDS, TimeUnit.SECONDS))
                .as("a delivery, with %d of %d messages processed", processed.cardinality(), published)
                .isTrue();
        List<Inbox> ready =
                inboxes.stream().filter(inbox -> !inbox.deliveries.isEmpty()).toList();
        Inbox inbox = ready.get(random.nextInt(ready.size()));
        Delivery delivery = inbox.deliveries.remove();
        int number = ByteBuffer.wrap(delivery.getBody()).getInt();
        int key = number % KEYS;
        if (!processed.get(number) && number < newestByKey[key]) {
            overtaken.add("key " + key + ": message " + number + " after " + newestByKey[key]);
        }
        newestByKey[key] = Math.max(newestByKey[key], number);
        processed.set(number);
        inbox.channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
    }

    /**
     * Checks that every message is confirmed and arrives, and returns those that arrived after a newer message of their
     * key.
     */
    List<String> finish() throws Exception {
        for (Channel publisher : publishers) {
            publisher.waitForConfirmsOrDie(Timeouts.MILLIS);
        }
        while (processed.cardinality() < published) {
            process();
        }
        System.out.println(published + " messages, " + overtaken.size() + " out of order");
        return overtaken;
    }
}
