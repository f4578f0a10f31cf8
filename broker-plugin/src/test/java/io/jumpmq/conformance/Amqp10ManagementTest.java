package io.jumpmq.conformance;

import static io.jumpmq.conformance.Amqp10Client.publish;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.amqp.AmqpException;
import com.rabbitmq.client.amqp.Management;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import io.jumpmq.testing.Timeouts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests RabbitMQ's own AMQP 1.0 client, which declares and binds through the management node. */
class Amqp10ManagementTest {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    @RegisterExtension
    final Amqp10Client client = new Amqp10Client();

    private Management management;

    @BeforeEach
    void manage() {
        management = client.connection().management();
    }

    private String queue() {
        return management.queue(broker.newQueueName()).declare().name();
    }

    @Test
    @JumpMqOnly("in RabbitMQ the first binding of a queue keeps its weight")
    void aRingDeclaredOverAmqp10RoutesEachKeyAlikeInBothProtocols() throws Exception {
        String ring = broker.newExchangeName();
        management.exchange(ring).type("x-consistent-hash").declare();
        List<String> queues = List.of(queue(), queue(), queue());
        for (String queue : queues) {
            management
                    .binding()
                    .sourceExchange(ring)
                    .destinationQueue(queue)
                    .key("1")
                    .bind();
        }
        // This changes the queue's weight, and adds no second binding.
        management
                .binding()
                .sourceExchange(ring)
                .destinationQueue(queues.get(0))
                .key("5")
                .bind();

        Publisher publisher = client.connection().publisherBuilder().build();
        int keys = 200;
        for (int i = 0; i < keys; i++) {
            String key = "key " + i;
            Message message = publisher.message(key.getBytes(UTF_8));
            assertThat(publish(
                            publisher,
                            message.toAddress().exchange(ring).key(key).message()))
                    .isEqualTo(Publisher.Status.ACCEPTED);
            broker.channel().basicPublish(ring, key, null, key.getBytes(UTF_8));
        }
        Map<String, Integer> copies = new HashMap<>();
        int first = 0;
        for (String queue : queues) {
            List<String> bodies = broker.drain(queue);
            bodies.forEach(key -> copies.merge(queue + key, 1, Integer::sum));
            first = first == 0 ? bodies.size() : first;
        }
        assertThat(copies)
                .hasSize(keys)
                .allSatisfy((key, count) ->
                        assertThat(count).as("%s from both", key).isEqualTo(2));
        assertThat(first).as("five sevenths of the keys, about").isBetween(2 * keys / 2, 2 * keys * 9 / 10);

        management
                .unbind()
                .sourceExchange(ring)
                .destinationQueue(queues.get(0))
                .key("5")
                .unbind();
        publish(
                publisher,
                publisher.message().toAddress().exchange(ring).key("key").message());
        assertThat(broker.drain(queues.get(0))).isEmpty();
        management.exchangeDelete(ring);
        assertThat(broker.exchangeExists(ring)).isFalse();
    }

    @Test
    @JumpMqOnly("RabbitMQ refuses the queue type elastic")
    void anElasticQueueIsReportedToTheClientAsAQuorumQueue() throws Exception {
        String name = broker.newQueueName();
        Management.QueueInfo declared =
                management.queue(name).argument("x-queue-type", "elastic").declare();

        assertThat(declared.type()).isEqualTo(Management.QueueType.QUORUM);
        assertThat(declared.arguments()).containsEntry("x-queue-type", "elastic");
        broker.channel().queueDeclare(name, true, false, false, Map.of("x-queue-type", "elastic"));
    }

    @Test
    void aQueueIsDeclaredDescribedPurgedAndDeleted() throws Exception {
        String name = broker.newQueueName();
        Management.QueueInfo declared = management
                .queue(name)
                .quorum()
                .deliveryLimit(3)
                .queue()
                .deadLetterExchange("dlx")
                .declare();
        assertThat(declared.type()).isEqualTo(Management.QueueType.QUORUM);
        broker.publish(name, "one", "two");
        broker.awaitReady(name, 2);
        Management.QueueInfo info = management.queueInfo(name);
        assertThat(info.messageCount()).isEqualTo(2);
        assertThat(info.durable()).isTrue();
        assertThat(info.arguments()).containsEntry("x-dead-letter-exchange", "dlx");
        assertThat(management.queuePurge(name).messageCount()).isEqualTo(2);
        management.queueDelete(name);
        assertThatThrownBy(() -> management.queueInfo(name))
                .isInstanceOf(AmqpException.AmqpEntityDoesNotExistException.class);
        assertThat(management.queue().exclusive(true).declare().name()).startsWith("client.gen-");
    }

    @Test
    void bindingsAreToldApartByTheirArguments() throws Exception {
        String exchange = broker.newExchangeName();
        String queue = queue();
        management.exchange(exchange).type("headers").declare();
        for (int size : List.of(1, 2)) {
            management
                    .binding()
                    .sourceExchange(exchange)
                    .destinationQueue(queue)
                    .argument("size", size)
                    .bind();
        }
        management
                .unbind()
                .sourceExchange(exchange)
                .destinationQueue(queue)
                .argument("size", 1)
                .unbind();
        Publisher publisher =
                client.connection().publisherBuilder().exchange(exchange).build();
        assertThat(publish(publisher, publisher.message().property("size", 1))).isEqualTo(Publisher.Status.RELEASED);
        assertThat(publish(publisher, publisher.message().property("size", 2))).isEqualTo(Publisher.Status.ACCEPTED);
    }

    @Test
    void aMessageKeepsItsPropertiesAcrossProtocolsAndDeadLettering() throws Exception {
        String dead = queue();
        String name = management
                .queue(broker.newQueueName())
                .deadLetterExchange("")
                .deadLetterRoutingKey(dead)
                .declare()
                .name();
        Publisher publisher = client.connection().publisherBuilder().queue(name).build();
        publish(
                publisher,
                publisher
                        .message("hello".getBytes(UTF_8))
                        .messageId(42L)
                        .subject("only in 1.0")
                        .property("color", "red")
                        .annotation("x-mine", "yes"));
        GetResponse fetched = broker.next(name);
        assertThat(fetched.getBody()).asString(UTF_8).isEqualTo("hello");
        assertThat(fetched.getProps().getMessageId()).isEqualTo("42");
        assertThat(fetched.getProps().getDeliveryMode()).isEqualTo(2);
        assertThat(fetched.getProps().getHeaders()).containsOnlyKeys("color", "x-mine");

        broker.channel().basicPublish("", name, fetched.getProps(), fetched.getBody());
        client.connection()
                .consumerBuilder()
                .queue(name)
                .messageHandler((context, message) -> context.discard())
                .build();
        BlockingQueue<Message> letters = new LinkedBlockingQueue<>();
        client.connection()
                .consumerBuilder()
                .queue(dead)
                .messageHandler((context, message) -> {
                    letters.add(message);
                    context.accept();
                })
                .build();
        Message letter = letters.poll(Timeouts.SECONDS, TimeUnit.SECONDS);
        assertThat(letter).as("a dead letter").isNotNull();
        assertThat(letter.body()).asString(UTF_8).isEqualTo("hello");
        assertThat(letter.property("color")).isEqualTo("red");
        assertThat(letter.annotation("x-mine")).isEqualTo("yes");
        assertThat(letter.annotation("x-first-death-queue")).isEqualTo(name);
        assertThat((Object[]) letter.annotation("x-opt-deaths")).hasSize(1);
    }
}
