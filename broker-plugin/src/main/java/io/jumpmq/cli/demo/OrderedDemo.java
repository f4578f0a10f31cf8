package io.jumpmq.cli.demo;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * {@code jumpmq demo ordered}: changes a ring twice while its queues have a backlog, and counts the messages that are
 * processed out of key order. It does so on a ring with {@code x-ordered=false}, and on one without arguments.
 */
final class OrderedDemo {
    private static final int KEYS = 300;
    private static final int BATCH = 3_000;
    private static final int MESSAGES = 3 * BATCH;
    private static final int PREFETCH = 50;
    private static final long TIMEOUT_SECONDS = 60;

    private final Channel channel;
    private final String exchange = "jumpmq-demo-" + UUID.randomUUID();
    private final List<String> queues = new ArrayList<>();

    /** The deliveries of all queues, in the order of their arrival. */
    private final BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();

    private final int[] newestByKey = new int[KEYS];
    private int published;
    private int overtaken;

    private OrderedDemo(Connection connection, Map<String, Object> arguments) throws IOException {
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.basicQos(PREFETCH);
        channel.exchangeDeclare(exchange, "x-consistent-hash", false, true, arguments);
    }

    /** The demo succeeds if the ring without arguments kept every key in order. */
    static Finding run(Connection connection, Consumer<String> say)
            throws IOException, InterruptedException, TimeoutException {
        say.accept("\nOrder on a ring: under a backlog, a queue joins and another one's weight doubles\n");
        String line = "  %-34s %,5d of %,d messages out of key order%n";
        int before = new OrderedDemo(connection, Map.of("x-ordered", false)).countOvertaken();
        say.accept(String.format(Locale.ROOT, line, "x-ordered=false, as in RabbitMQ", before, MESSAGES));
        int after = new OrderedDemo(connection, Map.of()).countOvertaken();
        say.accept(String.format(Locale.ROOT, line, "by default", after, MESSAGES));
        return new Finding(
                after == 0,
                "The ring kept every key in order.",
                Map.of(
                        "ordered",
                        Map.of("messages", MESSAGES, "out_of_order_before", before, "out_of_order_after", after)));
    }

    private int countOvertaken() throws IOException, InterruptedException, TimeoutException {
        String first = addQueue();
        addQueue();
        addQueue();
        publish();
        addQueue();
        publish();
        channel.queueBind(first, exchange, "2");
        publish();
        // The consumers have acknowledged nothing so far, so every queue has a backlog.
        for (int i = 0; i < MESSAGES; i++) {
            Delivery delivery = deliveries.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (delivery == null) {
                throw new TimeoutException();
            }
            process(delivery);
        }
        channel.exchangeDelete(exchange);
        for (String queue : queues) {
            channel.queueDelete(queue);
        }
        channel.close();
        return overtaken;
    }

    /** An exclusive queue would not wait for its keys' older messages. This one expires if the demo is interrupted. */
    private String addQueue() throws IOException {
        Map<String, Object> expiry = Map.of("x-expires", TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
        String queue = channel.queueDeclare("", false, false, false, expiry).getQueue();
        queues.add(queue);
        channel.basicConsume(queue, false, (tag, delivery) -> deliveries.add(delivery), tag -> {});
        channel.queueBind(queue, exchange, "1");
        return queue;
    }

    private void publish() throws IOException, InterruptedException, TimeoutException {
        for (int end = published + BATCH; published < end; published++) {
            channel.basicPublish(
                    exchange,
                    "order-" + published % KEYS,
                    null,
                    ByteBuffer.allocate(Integer.BYTES).putInt(published).array());
        }
        channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS));
    }

    private void process(Delivery delivery) throws IOException {
        int number = ByteBuffer.wrap(delivery.getBody()).getInt();
        if (number < newestByKey[number % KEYS]) {
            overtaken++;
        } else {
            newestByKey[number % KEYS] = number;
        }
        channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
    }
}
