package io.jumpmq.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.qpid.protonj2.client.Client;
import com.rabbitmq.qpid.protonj2.client.Connection;
import com.rabbitmq.qpid.protonj2.client.ConnectionOptions;
import com.rabbitmq.qpid.protonj2.client.Delivery;
import com.rabbitmq.qpid.protonj2.client.DeliveryMode;
import com.rabbitmq.qpid.protonj2.client.DeliveryState;
import com.rabbitmq.qpid.protonj2.client.Message;
import com.rabbitmq.qpid.protonj2.client.Receiver;
import com.rabbitmq.qpid.protonj2.client.ReceiverOptions;
import com.rabbitmq.qpid.protonj2.client.Sender;
import com.rabbitmq.qpid.protonj2.client.SenderOptions;
import com.rabbitmq.qpid.protonj2.client.Tracker;
import com.rabbitmq.qpid.protonj2.client.exceptions.ClientException;
import io.jumpmq.testing.Timeouts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** AMQP 1.0 links, driven by a low-level client that controls every frame, together with AMQP 0-9-1 clients. */
class Amqp10Test {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    private final Client client = Client.create();
    private Connection connection;

    @BeforeEach
    void connect() throws Exception {
        connection = connect(new ConnectionOptions());
    }

    private Connection connect(ConnectionOptions options) throws Exception {
        ConnectionFactory factory = BrokerUnderTest.factory();
        return client.connect(
                factory.getHost(), factory.getPort(), options.user("guest").password("guest"));
    }

    @AfterEach
    void close() {
        client.close();
    }

    private static Message<byte[]> message(String text) throws Exception {
        return Message.create(text.getBytes(UTF_8));
    }

    private static String text(Delivery delivery) throws Exception {
        return new String(delivery.<byte[]>message().body(), UTF_8);
    }

    private Sender sender(String address) throws Exception {
        return connection.openSender(address).openFuture().get(Timeouts.SECONDS, TimeUnit.SECONDS);
    }

    private Receiver receiver(String queue, int credit) throws Exception {
        Receiver receiver = connection.openReceiver(
                "/queues/" + queue, new ReceiverOptions().creditWindow(0).autoAccept(false));
        receiver.openFuture().get(Timeouts.SECONDS, TimeUnit.SECONDS);
        return credit == 0 ? receiver : receiver.addCredit(credit);
    }

    private static Delivery next(Receiver receiver) throws Exception {
        Delivery delivery = receiver.receive(Timeouts.SECONDS, TimeUnit.SECONDS);
        assertThat(delivery).as("a delivery").isNotNull();
        return delivery;
    }

    @Test
    void aPublishedMessageIsAcceptedAndDelivered() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        Tracker tracker = sender("/queues/" + queue).send(message("hello"));
        assertThat(tracker.awaitSettlement(Timeouts.SECONDS, TimeUnit.SECONDS)
                        .remoteState()
                        .isAccepted())
                .isTrue();
        Receiver receiver = receiver(queue, 1);
        Delivery delivery = next(receiver);
        assertThat(text(delivery)).isEqualTo("hello");
        delivery.accept();
        receiver.close();
        assertThat(broker.channel().messageCount(queue)).isZero();
    }

    private Sender accepted(Sender sender, String... texts) throws Exception {
        for (String text : texts) {
            assertThat(sender.send(message(text))
                            .awaitSettlement(Timeouts.SECONDS, TimeUnit.SECONDS)
                            .remoteState()
                            .getType())
                    .isEqualTo(DeliveryState.Type.ACCEPTED);
        }
        return sender;
    }

    private static void expectNothing(Receiver receiver) throws Exception {
        assertThat(receiver.receive(50, TimeUnit.MILLISECONDS)).isNull();
    }

    @Test
    void clientsOfBothProtocolsShareQueues() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        broker.publish(queue, "from 0-9-1");
        accepted(sender("/queues/" + queue), "from 1.0");
        Receiver receiver = receiver(queue, 1);
        Delivery first = next(receiver);
        assertThat(text(first)).isEqualTo("from 0-9-1");
        first.accept();
        expectNothing(receiver);
        assertThat(broker.next(queue).getBody()).asString(UTF_8).isEqualTo("from 1.0");
    }

    @Test
    void aHashExchangeSendsTheSameKeyToTheSameQueueInBothProtocols() throws Exception {
        String exchange = broker.exchange("x-consistent-hash");
        List<String> queues = new ArrayList<>();
        for (int weight = 1; weight <= 5; weight++) {
            queues.add(broker.bound(exchange, String.valueOf(weight)));
        }
        Sender sender = connection.openAnonymousSender();
        for (int i = 0; i < 200; i++) {
            broker.channel().basicPublish(exchange, "order " + i, null, ("order " + i).getBytes(UTF_8));
            sender.send(message("order " + i).to("/exchanges/" + exchange + "/order%20" + i))
                    .awaitAccepted(Timeouts.SECONDS, TimeUnit.SECONDS);
        }
        int total = 0;
        for (String queue : queues) {
            Map<String, Integer> counts = new HashMap<>();
            broker.drain(queue).forEach(text -> counts.merge(text, 1, Integer::sum));
            assertThat(counts.values()).containsOnly(2);
            total += counts.size();
        }
        assertThat(total).isEqualTo(200);
    }

    @Test
    void anUnroutableMessageIsReleased() throws Exception {
        Tracker tracker =
                sender("/exchanges/" + broker.exchange("direct") + "/nowhere").send(message("lost"));
        assertThat(tracker.awaitSettlement(Timeouts.SECONDS, TimeUnit.SECONDS)
                        .remoteState()
                        .getType())
                .isEqualTo(DeliveryState.Type.RELEASED);
    }

    @Test
    void anUnroutableMessageGoesToTheAlternateExchange() throws Exception {
        String alternate = broker.exchange("fanout");
        String queue = broker.bound(alternate, "");
        String exchange = broker.exchange("direct", Map.of("alternate-exchange", alternate));
        accepted(sender("/exchanges/" + exchange + "/nowhere"), "found");
        assertThat(broker.drain(queue)).containsExactly("found");
    }

    @Test
    void aMessageForAFullQueueIsRejected() throws Exception {
        String queue = broker.sharedQueue(Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        Tracker refused = accepted(sender("/queues/" + queue), "first").send(message("second"));
        assertThat(refused.awaitSettlement(Timeouts.SECONDS, TimeUnit.SECONDS)
                        .remoteState()
                        .getType())
                .isEqualTo(DeliveryState.Type.REJECTED);
    }

    @Test
    void aPresettledMessageReachesItsQueue() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        Sender sender =
                connection.openSender("/queues/" + queue, new SenderOptions().deliveryMode(DeliveryMode.AT_MOST_ONCE));
        sender.send(message("no answer, please"));
        assertThat(broker.next(queue).getBody()).asString(UTF_8).isEqualTo("no answer, please");
    }

    @Test
    void aLargeMessageIsSentAndReceivedInManyFrames() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        byte[] body = new byte[3_000_000];
        new Random(10).nextBytes(body);
        try (Connection small = connect(new ConnectionOptions().maxFrameSize(4096))) {
            small.openSender("/queues/" + queue)
                    .send(Message.create(body))
                    .awaitAccepted(Timeouts.SECONDS, TimeUnit.SECONDS);
            Receiver receiver = small.openReceiver("/queues/" + queue);
            assertThat(next(receiver).<byte[]>message().body()).isEqualTo(body);
        }
    }

    @Test
    void eachDeliveryOutcomeHasTheSameEffectAsInRabbitMq() throws Exception {
        String dead = broker.sharedQueue(Map.of());
        String queue = broker.sharedQueue(Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead));
        accepted(sender("/queues/" + queue), "accepted", "rejected", "undeliverable", "released", "failed");
        Receiver receiver = receiver(queue, 5);
        next(receiver).accept();
        next(receiver).reject("amqp:internal-error", "no");
        next(receiver).modified(true, true);
        next(receiver).release();
        next(receiver).modified(true, false);
        assertThat(broker.drain(dead, 2)).containsExactly("rejected", "undeliverable");
        receiver.addCredit(2);
        Delivery again = next(receiver);
        assertThat(text(again)).isEqualTo("released");
        assertThat(again.message().firstAcquirer()).isFalse();
        assertThat(text(next(receiver))).isEqualTo("failed");
    }

    @Test
    @JumpMqOnly("RabbitMQ 4.2 also counts released deliveries towards the limit")
    void onlyFailuresCountTowardsADeliveryLimit() throws Exception {
        String queue = broker.newQueueName();
        broker.channel()
                .queueDeclare(queue, true, false, false, Map.of("x-queue-type", "quorum", "x-delivery-limit", 1));
        accepted(sender("/queues/" + queue), "hello");
        Receiver receiver = receiver(queue, 5);
        next(receiver).release();
        next(receiver).modified(false, false);
        Delivery third = next(receiver);
        assertThat(third.message().deliveryCount()).isZero();
        third.modified(true, false);
        Delivery fourth = next(receiver);
        assertThat(fourth.message().deliveryCount()).isEqualTo(1);
        fourth.modified(true, false);
        expectNothing(receiver);
    }

    @Test
    @JumpMqOnly("RabbitMQ answers amqp:internal-error")
    void anExclusiveConsumerExcludesConsumersOfBothProtocols() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        broker.channel().basicConsume(queue, true, "alone", false, true, null, new Inbox(broker.channel()));
        expectRefused("amqp:resource-locked", "in exclusive use", () -> receiver(queue, 1));
    }

    @Test
    void aSingleActiveConsumersSuccessorTakesOver() throws Exception {
        String queue = broker.sharedQueue(Map.of("x-single-active-consumer", true));
        Receiver first = receiver(queue, 10);
        Receiver second = receiver(queue, 10);
        broker.publish(queue, "1", "2");
        assertThat(text(next(first))).isEqualTo("1");
        next(first).accept();
        expectNothing(second);
        first.close();
        assertThat(text(next(second))).isEqualTo("1");
    }

    @Test
    void theConsumerWithTheHighestPriorityIsServedFirst() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        Receiver low = receiver(queue, 10);
        Receiver high = connection.openReceiver(
                "/queues/" + queue, new ReceiverOptions().creditWindow(0).properties(Map.of("rabbitmq:priority", 5)));
        high.openFuture().get(Timeouts.SECONDS, TimeUnit.SECONDS);
        high.addCredit(1);
        receiver(queue, 0); // Once this link is attached, the broker has received the earlier credit too.
        broker.publish(queue, "1", "2");
        assertThat(text(next(high))).isEqualTo("1");
        assertThat(text(next(low))).isEqualTo("2");
    }

    @Test
    void nothingIsDeliveredBeyondCredit() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        broker.publish(queue, "1", "2", "3", "4");
        Receiver receiver = receiver(queue, 0);
        expectNothing(receiver);
        receiver.addCredit(3);
        assertThat(text(next(receiver))).isEqualTo("1");
        assertThat(text(next(receiver))).isEqualTo("2");
        assertThat(text(next(receiver))).isEqualTo("3");
        expectNothing(receiver);
        receiver.addCredit(1);
        assertThat(text(next(receiver))).isEqualTo("4");
    }

    @Test
    void drainDeliversReadyMessagesAndCancelsTheRemainingCredit() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        broker.publish(queue, "1", "2");
        Receiver receiver = receiver(queue, 10);
        receiver.drain().get(Timeouts.SECONDS, TimeUnit.SECONDS);
        assertThat(receiver.queuedDeliveries()).isEqualTo(2);
        broker.publish(queue, "3");
        next(receiver);
        next(receiver);
        expectNothing(receiver);
        receiver.addCredit(1);
        assertThat(text(next(receiver))).isEqualTo("3");
    }

    @Test
    void unsettledMessagesReturnInOrderWhenTheLinkEnds() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        broker.publish(queue, "1", "2", "3");
        Receiver receiver = receiver(queue, 3);
        next(receiver);
        next(receiver).accept();
        next(receiver);
        receiver.close();
        assertThat(broker.drain(queue)).containsExactly("1", "3");
    }

    @Test
    @JumpMqOnly("RabbitMQ gives no description")
    void aDeletedQueueEndsItsLinksWithAReason() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        CompletableFuture<ClientException> consumer = new CompletableFuture<>();
        CompletableFuture<ClientException> publisher = new CompletableFuture<>();
        connection
                .openReceiver("/queues/" + queue, new ReceiverOptions().closeHandler(consumer::complete))
                .openFuture()
                .get(Timeouts.SECONDS, TimeUnit.SECONDS);
        connection
                .openSender("/queues/" + queue, new SenderOptions().closeHandler(publisher::complete))
                .openFuture()
                .get(Timeouts.SECONDS, TimeUnit.SECONDS);
        broker.channel().queueDelete(queue);
        for (CompletableFuture<ClientException> end : List.of(consumer, publisher)) {
            assertThat(end.get(Timeouts.SECONDS, TimeUnit.SECONDS))
                    .hasMessageContaining("queue '" + queue + "'")
                    .hasMessageContaining("amqp:resource-deleted");
        }
    }

    private void expectRefused(String condition, String text, Callable<?> opening) {
        assertThatThrownBy(opening::call).hasMessageContaining(condition).hasMessageContaining(text);
    }

    @Test
    @JumpMqOnly("RabbitMQ has other error texts")
    void anInvalidLinkIsRefusedAndItsSessionContinues() throws Exception {
        Sender good = sender("/queues/" + broker.sharedQueue(Map.of()));
        expectRefused("amqp:not-found", "no queue 'none' in vhost '/'", () -> receiver("none", 1));
        expectRefused("amqp:not-found", "no queue 'none' in vhost '/'", () -> sender("/queues/none"));
        expectRefused("amqp:not-found", "no exchange 'none' in vhost '/'", () -> sender("/exchanges/none"));
        expectRefused("amqp:invalid-field", "bad address '/what/ever'", () -> sender("/what/ever"));
        expectRefused("amqp:invalid-field", "%zz", () -> sender("/queues/%zz"));
        accepted(good, "still here");
    }

    @Test
    @JumpMqOnly("RabbitMQ does not limit routing keys in AMQP 1.0")
    void aRoutingKeyIsLimitedTo255Bytes() throws Exception {
        String exchange = broker.exchange("fanout");
        String queue = broker.bound(exchange, "");
        accepted(sender("/exchanges/" + exchange + "/" + "k".repeat(255)), "long");
        Sender tooLong = sender("/exchanges/" + exchange + "/" + "k".repeat(256));
        expectRefused(
                "amqp:invalid-field",
                "a routing key must be at most 255 bytes, not 256",
                () -> tooLong.send(message("too long")).awaitSettlement(Timeouts.SECONDS, TimeUnit.SECONDS));
        assertThat(broker.next(queue).getEnvelope().getRoutingKey()).hasSize(255);
    }

    @Test
    void rabbitMq3AddressesDeclareTheirQueuesAndBindingsImplicitly() throws Exception {
        String queue = broker.newQueueName();
        accepted(sender("/queue/" + queue), "one");
        accepted(sender(queue), "two");
        accepted(sender("/amq/queue/" + queue), "three");
        assertThat(broker.drain(queue)).containsExactly("one", "two", "three");
        expectRefused("amqp:not-found", "no queue 'none'", () -> receiver("none", 1));
        Receiver topic = connection.openReceiver("/topic/orders.#");
        topic.openFuture().get(Timeouts.SECONDS, TimeUnit.SECONDS);
        broker.channel().basicPublish("amq.topic", "orders.new", null, "four".getBytes(UTF_8));
        assertThat(text(next(topic))).isEqualTo("four");
        sender("/exchange/amq.topic").send(message("five").subject("orders.old"));
        assertThat(text(next(topic))).isEqualTo("five");
        assertThat(topic.source().address()).isEqualTo("/topic/orders.#");
    }

    @Test
    void aWrongPasswordIsRefused() {
        ConnectionFactory factory = BrokerUnderTest.factory();
        assertThatThrownBy(() -> client.connect(
                                factory.getHost(),
                                factory.getPort(),
                                new ConnectionOptions().user("guest").password("wrong"))
                        .openFuture()
                        .get(Timeouts.SECONDS, TimeUnit.SECONDS))
                .hasMessageContaining("authenticat");
    }

    @Test
    @JumpMqOnly("RabbitMQ closes the socket without a reason")
    void theHostNameMayNameAVirtualHost() {
        assertThatThrownBy(() -> connect(new ConnectionOptions().virtualHost("vhost:none"))
                        .openSession()
                        .openFuture()
                        .get(Timeouts.SECONDS, TimeUnit.SECONDS))
                .hasMessageContaining("vhost none not found");
    }

    @Test
    @JumpMqOnly("RabbitMQ has another product name and version")
    void theServerReportsItsProperties() throws Exception {
        assertThat(connection.properties()).containsEntry("product", "JumpMQ").containsEntry("version", "4.2.0");
        assertThat(connection.offeredCapabilities()).contains("LINK_PAIR_V1_0", "ANONYMOUS-RELAY");
    }
}
