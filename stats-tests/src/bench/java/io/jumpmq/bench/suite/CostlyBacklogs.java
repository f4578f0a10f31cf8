package io.jumpmq.bench.suite;

import static io.jumpmq.bench.suite.CostlyRequests.publish;
import static io.jumpmq.bench.suite.CostlyRequests.titled;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.bench.suite.CostlyRequests.Request;
import io.jumpmq.bench.suite.Workload.Titled;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** The cases of {@link CostlyRequests} in which one request affects very many messages. */
final class CostlyBacklogs {

    private static final Topology ONE_QUEUE = new Topology(1);
    private static final String QUEUE = ONE_QUEUE.queue(1);
    private static final Map<String, Object> NO_HEADERS = Map.of();
    private static final int CONSUMER_PREFETCH = 50_000;
    private static final Map<String, Object> UNLIMITED_ELASTIC =
            Map.of("x-queue-type", "elastic", "x-bucket-prefetch", 0);

    private CostlyBacklogs() {}

    static List<Titled> cases() {
        int some = Settings.backlog();
        int ofOneConsumer = Math.min(some, CONSUMER_PREFETCH);
        int most = 30 * some;
        return List.of(
                titled(String.format("One acknowledgement of %,d", some), (broker, channel) -> {
                    long last = holdAll(broker, channel, Map.of(), some);
                    return () -> channel.basicAck(last, true);
                }),
                titled(String.format("A requeue of %,d", some), (broker, channel) -> {
                    holdAll(broker, channel, Map.of(), some);
                    return channel::close;
                }),
                titled(String.format("A requeue of %,d, quorum or elastic", ofOneConsumer), (broker, channel) -> {
                    holdAll(
                            broker,
                            channel,
                            broker.product instanceof RabbitMq ? Replicas.QUORUM : UNLIMITED_ELASTIC,
                            ofOneConsumer);
                    return channel::close;
                }),
                titled(String.format("A commit of %,d", some), (broker, channel) -> commit(broker, channel, some)),
                titled(
                        String.format("An expiry of %,d at once", some),
                        (broker, channel) -> expiry(broker, channel, some)),
                titled(String.format("A purge of %,d", most), (broker, channel) -> {
                    fill(broker, Map.of(), most);
                    return () -> channel.queuePurge(QUEUE);
                }),
                titled(String.format("A deletion with %,d", most), (broker, channel) -> {
                    fill(broker, Map.of(), most);
                    return () -> channel.queueDelete(QUEUE);
                }));
    }

    private static void fill(Broker broker, Map<String, Object> arguments, int messages) throws Exception {
        ONE_QUEUE.declare(broker, arguments);
        Client.BATCHING.run(broker, ONE_QUEUE, "-x 1 -y 0 -s 16 -f persistent -c 5000 -C " + messages, line -> {});
        Await.until(messages + " messages in the queue", () -> ONE_QUEUE.depth(broker) == messages);
    }

    /** Fills the queue, takes all its messages without acknowledging them, and returns the last delivery tag. */
    private static long holdAll(Broker broker, Channel channel, Map<String, Object> arguments, int messages)
            throws Exception {
        fill(broker, arguments, messages);
        AtomicLong last = new AtomicLong();
        // A quorum queue of RabbitMQ gives a consumer without a prefetch limit only 2,000 messages.
        channel.basicQos(CONSUMER_PREFETCH);
        for (int held = 0; held < messages; held += CONSUMER_PREFETCH) {
            channel.basicConsume(QUEUE, false, (tag, delivery) -> last.incrementAndGet(), tag -> {});
        }
        Await.until(messages + " deliveries", () -> last.get() == messages);
        return last.get();
    }

    private static Request commit(Broker broker, Channel channel, int messages) throws Exception {
        ONE_QUEUE.declare(broker, Map.of());
        channel.txSelect();
        for (int i = 0; i < messages; i++) {
            channel.basicPublish("", QUEUE, MessageProperties.MINIMAL_PERSISTENT_BASIC, new byte[16]);
        }
        channel.queueDeclarePassive(QUEUE);
        return channel::txCommit;
    }

    /** The first message has no TTL, and keeps the others from expiring until it is taken. */
    private static Request expiry(Broker broker, Channel channel, int messages) throws Exception {
        ONE_QUEUE.declare(broker, Map.of());
        publish(channel, "", QUEUE, NO_HEADERS, 1);
        publish(channel, "", QUEUE, new AMQP.BasicProperties.Builder().expiration("100"), messages);
        return () -> {
            channel.basicGet(QUEUE, true);
            Await.until("the expiry", () -> channel.basicGet(QUEUE, true) == null);
        };
    }
}
