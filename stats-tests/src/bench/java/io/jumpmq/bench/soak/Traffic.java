package io.jumpmq.bench.soak;

import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Persistent messages through one exchange, with the ids of those that no consumer has accepted yet. */
final class Traffic {
    private static final int BATCH = 30;
    private static final int PREFETCH = 5;
    private static final int REJECT_ONE_IN = 10;
    private static final int LARGE_ONE_IN = 200;
    private static final long CONFIRM_MILLIS = 120_000;

    private final Clients clients;
    private final String exchange;
    private final Set<String> missing = ConcurrentHashMap.newKeySet();
    private final Set<Channel> consuming = ConcurrentHashMap.newKeySet();

    Traffic(Clients clients, String exchange) {
        this.clients = clients;
        this.exchange = exchange;
    }

    /** Publishes a batch, and waits for its confirms. Its first message is sent twice, to exercise deduplication. */
    void publish() throws Exception {
        List<String> ids =
                Stream.generate(() -> Clients.unique("message")).limit(BATCH).toList();
        missing.addAll(ids);
        clients.perform("confirms from " + exchange, channel -> {
            AtomicBoolean returned = new AtomicBoolean();
            channel.addReturnListener(message -> returned.set(true));
            channel.confirmSelect();
            send(channel, ids.get(0));
            for (String id : ids) {
                send(channel, id);
            }
            channel.waitForConfirmsOrDie(CONFIRM_MILLIS);
            if (returned.get()) {
                throw new IOException("a message was unroutable, as on a stalled node that lacks the binding");
            }
        });
        clients.count(Count.MESSAGES, BATCH);
    }

    private void send(Channel channel, String id) throws IOException {
        byte[] body = new byte[Clients.random(LARGE_ONE_IN) == 0 ? 200_000 : 1_000];
        channel.basicPublish(
                exchange,
                id,
                true,
                MessageProperties.PERSISTENT_BASIC.builder().messageId(id).build(),
                body);
    }

    void consume(Channel channel, String queue, Map<String, Object> arguments) throws IOException {
        channel.basicQos(PREFETCH);
        consuming.add(channel);
        channel.addShutdownListener(cause -> consuming.remove(channel));
        channel.basicConsume(
                queue,
                false,
                arguments,
                (tag, delivery) -> settle(channel, delivery),
                tag -> consuming.remove(channel));
        clients.count(Count.CONSUMERS, 1);
    }

    /** False once the channel has closed, or the broker has cancelled its consumer. */
    boolean isConsuming(Channel channel) {
        return consuming.contains(channel);
    }

    private void settle(Channel channel, Delivery delivery) throws IOException {
        long tag = delivery.getEnvelope().getDeliveryTag();
        try {
            if (Clients.random(REJECT_ONE_IN) == 0) {
                channel.basicReject(tag, true);
            } else {
                missing.remove(delivery.getProperties().getMessageId());
                channel.basicAck(tag, false);
            }
        } catch (AlreadyClosedException e) {
            // The broker requeues the message. Rethrowing would make the client library close the channel, and reuse
            // its number before the close-ok.
            consuming.remove(channel);
        }
    }

    boolean hasArrived() {
        return missing.isEmpty();
    }
}
