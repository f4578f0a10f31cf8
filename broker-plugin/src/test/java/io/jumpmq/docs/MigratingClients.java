package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * A publisher and consumers that can each switch from one broker to another during a migration. They record every
 * message that they process.
 */
final class MigratingClients implements AutoCloseable {
    static final String VHOST = "shop";
    static final String USER = "shop-app";
    private static final String EXCHANGE = "orders";
    private static final int KEYS = 100;
    private static final int PREFETCH = 10;
    private static final int ROUND_MILLIS = 500;

    private record Weight(String queue, int weight, String type) {}

    /**
     * The ring's queues in the order of binding, which differs from the order of their names and weights. There are
     * more than ten buckets, so that sorting bucket numbers as text would give a wrong order.
     */
    private static final List<Weight> RING = List.of(
            new Weight("north", 7, "classic"), new Weight("west", 2, "classic"), new Weight("east 1", 5, "quorum"));

    /**
     * One processed message: the round in which it was published, its queue, and its path. The path names the broker
     * that delivered it, and says whether it came through a shovel.
     */
    private record Entry(int round, String queue, String path) {}

    private final Map<String, List<Entry>> ledger = new HashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Object publisherLock = new Object();
    private Channel publishing;
    private Exception publishFailure;
    private volatile int confirmedRounds;
    private volatile Connection consuming;

    MigratingClients() {
        var unused = timer.scheduleWithFixedDelay(() -> publish(1), 0, ROUND_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Builds a ring that cannot be reconstructed from its bindings, in any order. It relies on two rules of RabbitMQ: a
     * queue's second binding is ignored, and removing either binding removes the queue from the ring.
     */
    static void buildRing(String uri) throws Exception {
        try (Connection connection = connect(uri)) {
            Channel channel = connection.createChannel();
            declare(channel, RING.subList(0, 1));
            declare(channel, List.of(new Weight("retired", 3, "classic")));
            declare(channel, RING);
            channel.queueBind("retired", EXCHANGE, "4");
            channel.queueUnbind("retired", EXCHANGE, "4");
            channel.queueBind("west", EXCHANGE, "9");
        }
    }

    private static Connection connect(String uri) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(uri);
        factory.setVirtualHost(VHOST);
        factory.setUsername(USER);
        factory.setPassword(USER);
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    private static void declare(Channel channel, List<Weight> weights) throws IOException {
        channel.exchangeDeclare(EXCHANGE, "x-consistent-hash", true);
        for (Weight each : weights) {
            channel.queueDeclare(each.queue, true, false, false, Map.of("x-queue-type", each.type));
            channel.queueBind(each.queue, EXCHANGE, Integer.toString(each.weight));
        }
    }

    void startPublisher(String uri) throws Exception {
        synchronized (publisherLock) {
            publishing = connect(uri).createChannel();
            publishing.confirmSelect();
        }
    }

    /**
     * Publishes one message per key in each of these rounds, and waits for the confirms. A timer also calls this method
     * as long as the publisher runs.
     */
    void publish(int rounds) {
        AMQP.BasicProperties properties =
                new AMQP.BasicProperties.Builder().deliveryMode(2).userId(USER).build();
        synchronized (publisherLock) {
            if (publishing == null || publishFailure != null) {
                return;
            }
            try {
                for (int round = confirmedRounds; round < confirmedRounds + rounds; round++) {
                    for (int key = 0; key < KEYS; key++) {
                        publishing.basicPublish(
                                EXCHANGE,
                                "order-" + key,
                                properties,
                                Integer.toString(round).getBytes(UTF_8));
                    }
                }
                publishing.waitForConfirmsOrDie(Timeouts.MILLIS);
                confirmedRounds += rounds;
            } catch (Exception e) {
                publishFailure = e;
            }
        }
    }

    void stopPublisher() throws IOException {
        synchronized (publisherLock) {
            assertThat(publishFailure).isNull();
            publishing.getConnection().close();
            publishing = null;
        }
    }

    /** Starts the consumers. Like most applications, they first declare their exchange, queues and bindings. */
    void startConsumers(String uri, String broker) throws Exception {
        Connection connection = connect(uri);
        consuming = connection;
        declare(connection.createChannel(), RING);
        for (Weight each : RING) {
            Channel channel = connection.createChannel();
            channel.basicQos(PREFETCH);
            channel.basicConsume(
                    each.queue, false, (tag, delivery) -> process(channel, broker, each.queue, delivery), tag -> {});
        }
    }

    private synchronized void process(Channel channel, String broker, String queue, Delivery delivery)
            throws IOException {
        if (channel.getConnection().equals(consuming)) {
            int round = Integer.parseInt(new String(delivery.getBody(), UTF_8));
            String path = broker + (delivery.getEnvelope().getExchange().equals(EXCHANGE) ? "" : " by shovel");
            ledger.computeIfAbsent(delivery.getEnvelope().getRoutingKey(), key -> new ArrayList<>())
                    .add(new Entry(round, queue, path));
            channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
        }
    }

    void stopConsumers() throws IOException {
        Connection connection = consuming;
        synchronized (this) {
            consuming = null;
        }
        connection.close();
    }

    /** Waits until every message that has been confirmed by now is processed. */
    void awaitProcessed() {
        int rounds = confirmedRounds;
        await().untilAsserted(() -> {
            synchronized (this) {
                assertThat(ledger)
                        .hasSize(KEYS)
                        .allSatisfy((key, entries) ->
                                assertThat(firstDeliveries(entries)).as(key).hasSizeGreaterThanOrEqualTo(rounds));
            }
        });
    }

    /**
     * Checks that each key's messages were all processed, in order and from one queue, and that they took these paths
     * (see {@link Entry}) one after another.
     */
    synchronized void assertLedger(String... paths) {
        List<Integer> inOrder = IntStream.range(0, confirmedRounds).boxed().toList();
        assertThat(ledger).hasSize(KEYS).allSatisfy((key, entries) -> {
            assertThat(entries.stream().map(Entry::queue).distinct())
                    .as("queues of %s", key)
                    .hasSize(1);
            assertThat(firstDeliveries(entries)).as("order of %s", key).isEqualTo(inOrder);
            assertThat(entries.stream().map(Entry::path).distinct()).as(key).containsExactly(paths);
        });
        assertThat(ledger.values().stream().mapToInt(List::size).sum() - KEYS * confirmedRounds)
                .as("duplicates, which only acknowledgements in flight at the consumers' stop may cause")
                .isLessThanOrEqualTo(RING.size() * PREFETCH);
    }

    private static List<Integer> firstDeliveries(List<Entry> entries) {
        return entries.stream().map(Entry::round).distinct().toList();
    }

    @Override
    public void close() {
        timer.shutdownNow();
        synchronized (publisherLock) {
            if (publishing != null) {
                publishing.getConnection().abort();
            }
        }
        if (consuming != null) {
            consuming.abort();
        }
    }
}
