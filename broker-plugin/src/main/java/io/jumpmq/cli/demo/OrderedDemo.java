package io.jumpmq.cli.demo;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * {@code jumpmq demo ordered}: changes a ring twice while its queues have a backlog, and counts the messages that are
 * processed out of key order. It does so once without {@code x-ordered} and once with it.
 */
final class OrderedDemo {
    private static final int KEYS = 300;
    private static final int BATCH = 3_000;
    private static final int MESSAGES = 3 * BATCH;
    private static final int PREFETCH = 50;
    private static final long TIMEOUT_SECONDS = 60;

    private final Channel channel;
    private final String exchange = "jumpmq-demo-" + UUID.randomUUID();
    private final CountDownLatch unprocessed = new CountDownLatch(MESSAGES);
    private int published;

    // Written by the channel's consumers, which the client calls one at a time.
    private final int[] newestByKey = new int[KEYS];
    private int overtaken;

    private OrderedDemo(Connection connection, boolean ordered) throws IOException {
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.basicQos(PREFETCH);
        channel.exchangeDeclare(exchange, "x-consistent-hash", false, true, Map.of("x-ordered", ordered));
    }

    /** The demo succeeds if the ordered ring kept every key in order. */
    static Finding run(Connection connection, Consumer<String> say)
            throws IOException, InterruptedException, TimeoutException {
        say.accept("\nx-ordered: under a backlog, a queue joins and another one's weight doubles\n");
        String line = "  %-18s %,5d of %,d messages out of key order%n";
        int before = new OrderedDemo(connection, false).countOvertaken();
        say.accept(String.format(Locale.ROOT, line, "without x-ordered", before, MESSAGES));
        int after = new OrderedDemo(connection, true).countOvertaken();
        say.accept(String.format(Locale.ROOT, line, "with x-ordered", after, MESSAGES));
        return new Finding(
                after == 0,
                "The ordered ring kept every key in order.",
                Map.of(
                        "ordered",
                        Map.of("messages", MESSAGES, "out_of_order_before", before, "out_of_order_after", after)));
    }

    private int countOvertaken() throws IOException, InterruptedException, TimeoutException {
        List<String> queues = new ArrayList<>(List.of(addQueue(), addQueue(), addQueue()));
        publish();
        queues.add(addQueue());
        publish();
        channel.queueBind(queues.get(0), exchange, "2");
        publish();
        Collections.reverse(queues); // Start the new queue's consumer first, as it has no older backlog.
        for (String queue : queues) {
            channel.basicConsume(queue, false, (tag, delivery) -> process(delivery), tag -> {});
        }
        if (!unprocessed.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new TimeoutException();
        }
        channel.exchangeDelete(exchange);
        channel.close();
        return overtaken;
    }

    private String addQueue() throws IOException {
        String queue = channel.queueDeclare().getQueue();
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
        unprocessed.countDown();
    }
}
