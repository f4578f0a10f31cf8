package io.jumpmq.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.amqp.AmqpException;
import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Management;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.Requester;
import com.rabbitmq.client.amqp.Responder;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.jumpmq.testing.Timeouts;
import jakarta.jms.DeliveryMode;
import jakarta.jms.JMSContext;
import jakarta.jms.JMSRuntimeException;
import jakarta.jms.TemporaryQueue;
import jakarta.jms.TextMessage;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** AMQP 1.0 clients as applications use them: RabbitMQ's client for version 4, and JMS. */
class Amqp10ClientsTest {

    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    private static Connection connect(Environment environment) {
        ConnectionFactory factory = BrokerUnderTest.factory();
        return environment
                .connectionBuilder()
                .host(factory.getHost())
                .port(factory.getPort())
                .username("guest")
                .password("guest")
                .build();
    }

    private static Publisher.Status publish(Publisher publisher, Message message) throws Exception {
        CompletableFuture<Publisher.Status> status = new CompletableFuture<>();
        publisher.publish(message, context -> status.complete(context.status()));
        return status.get(Timeouts.SECONDS, TimeUnit.SECONDS);
    }

    private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(Timeouts.SECONDS, TimeUnit.SECONDS);
        assertThat(next).as("a message").isNotNull();
        return next;
    }

    @Test
    void rabbitMqsClientDeclaresBindsPublishesAndConsumes() throws Exception {
        String exchange = broker.newExchangeName();
        String queue = broker.newQueueName();
        BlockingQueue<String> received = new LinkedBlockingQueue<>();
        try (Environment environment = new AmqpEnvironmentBuilder().build();
                Connection connection = connect(environment)) {
            Management management = connection.management();
            management.exchange(exchange).type("x-consistent-hash").declare();
            management.queue(queue).classic().queue().declare();
            management
                    .binding()
                    .sourceExchange(exchange)
                    .destinationQueue(queue)
                    .key("3")
                    .bind();
            Publisher publisher = connection
                    .publisherBuilder()
                    .exchange(exchange)
                    .key("order 1")
                    .build();
            assertThat(publish(publisher, publisher.message("first".getBytes(UTF_8))))
                    .isEqualTo(Publisher.Status.ACCEPTED);
            Consumer consumer = connection
                    .consumerBuilder()
                    .queue(queue)
                    .messageHandler((context, message) -> {
                        context.accept();
                        received.add(new String(message.body(), UTF_8) + " of " + message.annotation("x-exchange"));
                    })
                    .build();
            assertThat(next(received)).isEqualTo("first of " + exchange);
            consumer.close();
            management
                    .unbind()
                    .sourceExchange(exchange)
                    .destinationQueue(queue)
                    .key("3")
                    .unbind();
            assertThat(publish(publisher, publisher.message("second".getBytes(UTF_8))))
                    .isEqualTo(Publisher.Status.RELEASED);
            assertThat(management.queueInfo(queue).messageCount()).isZero();
            management.queueDelete(queue);
            assertThatThrownBy(() -> management.queueInfo(queue))
                    .isInstanceOf(AmqpException.AmqpEntityDoesNotExistException.class);
        }
    }

    @Test
    @JumpMqOnly("with RabbitMQ 4.2 this request times out")
    void aRequesterGetsDirectReplies() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        try (Environment environment = new AmqpEnvironmentBuilder().build();
                Connection connection = connect(environment);
                Responder responder = connection
                        .responderBuilder()
                        .requestQueue(queue)
                        .handler((context, request) -> {
                            String requester = request.replyTo().substring("/queues/".length());
                            int waiting =
                                    connection.management().queueInfo(requester).consumerCount();
                            return context.message(
                                    (new String(request.body(), UTF_8) + ", all " + waiting).getBytes(UTF_8));
                        })
                        .build();
                Requester requester = connection
                        .requesterBuilder()
                        .requestAddress()
                        .queue(queue)
                        .requester()
                        .build()) {
            Message reply = requester
                    .publish(requester.message("hello".getBytes(UTF_8)))
                    .get(Timeouts.SECONDS, TimeUnit.SECONDS);
            assertThat(reply.body()).asString(UTF_8).isEqualTo("hello, all 1");
            assertThat(responder).isNotNull();
        }
    }

    @Test
    void rabbitMqsClientGetsAConnectionErrorForARefusedVirtualHost() {
        ConnectionFactory factory = BrokerUnderTest.factory();
        try (Environment environment = new AmqpEnvironmentBuilder().build()) {
            assertThatThrownBy(() -> environment
                            .connectionBuilder()
                            .host(factory.getHost())
                            .port(factory.getPort())
                            .username("guest")
                            .password("guest")
                            .virtualHost("missing")
                            .build())
                    .isInstanceOf(AmqpException.AmqpConnectionException.class);
        }
    }

    private static JmsConnectionFactory jms() {
        ConnectionFactory factory = BrokerUnderTest.factory();
        return new JmsConnectionFactory("guest", "guest", "amqp://" + factory.getHost() + ":" + factory.getPort());
    }

    @Test
    @JumpMqOnly("RabbitMQ 4.2 accepts these links and ignores what they ask for")
    void jmsBrowsersSelectorsAndDurableSubscriptionsAreRefused() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        broker.publish(queue, "kept");
        try (JMSContext context = jms().createContext()) {
            context.setClientID("subscriber");
            var destination = context.createQueue("/queues/" + queue);
            assertThatThrownBy(() -> context.createBrowser(destination).getEnumeration())
                    .hasMessageContaining("(browsing) is not supported");
            assertThatThrownBy(() -> context.createConsumer(destination, "colour = 'red'"))
                    .hasMessageContaining("selectors");
            assertThatThrownBy(() -> context.createDurableConsumer(context.createTopic("/topic/news"), "news"))
                    .hasMessageContaining("durable and shared subscriptions");
        }
        assertThat(broker.next(queue).getBody()).asString(UTF_8).isEqualTo("kept");
    }

    @Test
    @JumpMqOnly("RabbitMQ refuses transactions with another text")
    void jmsSendsAndReceives() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        JmsConnectionFactory jms = jms();
        try (JMSContext context = jms.createContext(JMSContext.CLIENT_ACKNOWLEDGE)) {
            var destination = context.createQueue("/queues/" + queue);
            context.createProducer()
                    .setDeliveryMode(DeliveryMode.PERSISTENT)
                    .setProperty("colour", "green")
                    .send(destination, "hello");
            var consumer = context.createConsumer(destination);
            TextMessage received = (TextMessage) consumer.receive(Timeouts.SECONDS * 1_000);
            assertThat(received.getText()).isEqualTo("hello");
            assertThat(received.getStringProperty("colour")).isEqualTo("green");
            received.acknowledge();
            assertThat(consumer.receiveNoWait()).isNull();
        }
        assertThat(broker.channel().messageCount(queue)).isZero();
        try (JMSContext context = jms.createContext()) {
            TemporaryQueue answers = context.createTemporaryQueue();
            context.createProducer().setJMSReplyTo(answers).send(context.createQueue("/queues/" + queue), "a question");
            var question = context.createConsumer(context.createQueue("/queues/" + queue))
                    .receive(Timeouts.SECONDS * 1_000);
            context.createProducer().send(question.getJMSReplyTo(), "an answer");
            try (var consumer = context.createConsumer(answers)) {
                assertThat(consumer.receiveBody(String.class, Timeouts.SECONDS * 1_000))
                        .isEqualTo("an answer");
            }
            answers.delete();
            assertThatThrownBy(() -> context.createProducer().send(question.getJMSReplyTo(), "too late"))
                    .isInstanceOf(JMSRuntimeException.class);
        }
        try (JMSContext context = jms.createContext(JMSContext.SESSION_TRANSACTED)) {
            assertThatThrownBy(() -> context.createProducer().send(context.createQueue("/queues/" + queue), "no"))
                    .isInstanceOf(JMSRuntimeException.class)
                    .hasMessageContaining("transactions are not supported");
        }
    }
}
