package io.jumpmq.conformance;

import static io.jumpmq.conformance.Amqp10Client.message;
import static io.jumpmq.conformance.Amqp10Client.publish;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Rings, other exchanges and queues act on the properties of AMQP 1.0 messages as they do on those of AMQP 0-9-1. */
class Amqp10MessagesTest {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    @RegisterExtension
    final Amqp10Client client = new Amqp10Client();

    /** Publishes messages with the same ids in both protocols to a ring, and expects each pair in one queue. */
    private void expectSameQueues(
            Map<String, Object> arguments,
            BiConsumer<Message, String> theirs,
            BiFunction<AMQP.BasicProperties.Builder, String, AMQP.BasicProperties.Builder> ours)
            throws Exception {
        String ring = broker.exchange("x-consistent-hash", arguments);
        List<String> queues = List.of(broker.bound(ring, "1"), broker.bound(ring, "1"), broker.bound(ring, "1"));
        Publisher publisher = client.connection()
                .publisherBuilder()
                .exchange(ring)
                .key("all the same")
                .build();
        int ids = 30;
        for (int i = 0; i < ids; i++) {
            String id = new UUID(i, 2L * i).toString();
            Message message = message(publisher, id);
            theirs.accept(message, id);
            assertThat(publish(publisher, message)).isEqualTo(Publisher.Status.ACCEPTED);
            AMQP.BasicProperties properties =
                    ours.apply(new AMQP.BasicProperties.Builder(), id).build();
            broker.channel().basicPublish(ring, "all the same", properties, id.getBytes(UTF_8));
        }
        int used = 0;
        for (String queue : queues) {
            List<String> bodies = broker.drain(queue);
            List<String> once = new ArrayList<>(bodies.stream().distinct().toList());
            assertThat(bodies).hasSize(2 * once.size());
            used += once.isEmpty() ? 0 : 1;
        }
        assertThat(used).as("queues that have some").isGreaterThan(1);
    }

    @Test
    @SuppressWarnings("JavaUtilDate") // The client's API takes only a Date.
    @JumpMqOnly("RabbitMQ hashes a UUID message id differently in the two protocols")
    void ringsHashTheSamePropertiesInBothProtocols() throws Exception {
        expectSameQueues(
                Map.of("hash-header", "customer"),
                (message, id) -> message.property("customer", id),
                (properties, id) -> properties.headers(Map.of("customer", id)));
        expectSameQueues(
                Map.of("hash-header", "x-customer"),
                (message, id) -> message.annotation("x-customer", id),
                (properties, id) -> properties.headers(Map.of("x-customer", id)));
        expectSameQueues(
                Map.of("hash-property", "message_id"),
                (message, id) -> message.messageId(UUID.fromString(id)),
                (properties, id) -> properties.messageId("urn:uuid:" + id));
        expectSameQueues(
                Map.of("hash-property", "correlation_id"),
                (message, id) -> message.correlationId(id),
                (properties, id) -> properties.correlationId(id));
        expectSameQueues(
                Map.of("hash-property", "timestamp"),
                (message, id) -> message.creationTime(1000L * id.hashCode() + 999),
                (properties, id) -> properties.timestamp(new Date(1000L * id.hashCode())));
    }

    @Test
    void headersExchangesLookAtApplicationProperties() throws Exception {
        String exchange = broker.exchange("headers");
        String queue = broker.queue();
        broker.channel().queueBind(queue, exchange, "", Map.of("color", "red", "size", 5));
        Publisher publisher =
                client.connection().publisherBuilder().exchange(exchange).build();
        assertThat(publish(
                        publisher,
                        message(publisher, "fits").property("color", "red").property("size", 5)))
                .isEqualTo(Publisher.Status.ACCEPTED);
        assertThat(publish(publisher, message(publisher, "no").property("color", "red")))
                .isEqualTo(Publisher.Status.RELEASED);
        assertThat(broker.drain(queue)).containsExactly("fits");
    }

    @Test
    void ccAndBccKeysAreRouted() throws Exception {
        String queue = broker.queue();
        String copies = broker.queue();
        Publisher publisher =
                client.connection().publisherBuilder().queue(queue).build();
        assertThat(publish(publisher, message(publisher, "both").annotation("x-cc", List.of(copies))))
                .isEqualTo(Publisher.Status.ACCEPTED);
        assertThat(broker.drain(queue)).containsExactly("both");
        assertThat(broker.next(copies).getProps().getHeaders()).containsOnlyKeys("CC");
    }

    @Test
    void priorityAndTimeToLiveTakeEffect() throws Exception {
        String dead = broker.queue();
        String queue = broker.queue(
                Map.of("x-max-priority", 9, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead));
        Publisher publisher =
                client.connection().publisherBuilder().queue(queue).build();
        assertThat(publish(publisher, message(publisher, "low").priority((byte) 1)))
                .isEqualTo(Publisher.Status.ACCEPTED);
        assertThat(publish(publisher, message(publisher, "high").priority((byte) 5)))
                .isEqualTo(Publisher.Status.ACCEPTED);
        assertThat(broker.drain(queue)).containsExactly("high", "low");
        assertThat(publish(publisher, message(publisher, "late").ttl(Duration.ofMillis(1))))
                .isEqualTo(Publisher.Status.ACCEPTED);
        AMQP.BasicProperties properties = broker.next(dead).getProps();
        assertThat(properties.getExpiration()).isNull();
        assertThat(String.valueOf(properties.getHeaders().get("x-death")))
                .contains("reason=expired", "original-expiration=1");
    }

    /** Annotates a message with its number of attempts. It requeues the message once, and then discards it. */
    private static void tryTwice(Consumer.Context context, Message message) {
        if (message.hasAnnotation("x-opt-tried")) {
            context.discard(Map.of("x-opt-tried", "twice"));
        } else {
            context.requeue(Map.of("x-opt-tried", "once"));
        }
    }

    @Test
    @JumpMqOnly("RabbitMQ 4.2 has no x-acquired-count")
    void aQuorumQueueKeepsAConsumersAnnotations() throws Exception {
        String dead = broker.queue();
        String queue = broker.newQueueName();
        broker.channel()
                .queueDeclare(
                        queue,
                        true,
                        false,
                        false,
                        Map.of(
                                "x-queue-type", "quorum",
                                "x-dead-letter-exchange", "",
                                "x-dead-letter-routing-key", dead));
        Publisher publisher =
                client.connection().publisherBuilder().queue(queue).build();
        assertThat(publish(publisher, message(publisher, "hard"))).isEqualTo(Publisher.Status.ACCEPTED);
        BlockingQueue<Map<String, Object>> seen = new LinkedBlockingQueue<>();
        Consumer consumer = client.connection()
                .consumerBuilder()
                .queue(queue)
                .messageHandler((context, message) -> {
                    Map<String, Object> annotations = new TreeMap<>();
                    message.forEachAnnotation(annotations::put);
                    seen.add(annotations);
                    tryTwice(context, message);
                })
                .build();
        assertThat(seen.poll(Amqp10Client.PATIENCE_SECONDS, TimeUnit.SECONDS))
                .isEqualTo(Map.of("x-exchange", "", "x-routing-key", queue));
        assertThat(seen.poll(Amqp10Client.PATIENCE_SECONDS, TimeUnit.SECONDS))
                .containsEntry("x-opt-tried", "once")
                .containsEntry("x-acquired-count", 1L)
                .containsEntry("x-delivery-count", 1L);
        assertThat(broker.next(dead).getProps().getHeaders())
                .extractingByKey("x-opt-tried")
                .hasToString("twice");
        consumer.close();
        publisher.close();
        broker.channel().queueDelete(queue);
    }
}
