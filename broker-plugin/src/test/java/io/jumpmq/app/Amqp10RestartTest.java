package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.qpid.protonj2.client.Client;
import com.rabbitmq.qpid.protonj2.client.Connection;
import com.rabbitmq.qpid.protonj2.client.ConnectionOptions;
import com.rabbitmq.qpid.protonj2.client.Delivery;
import com.rabbitmq.qpid.protonj2.client.Message;
import com.rabbitmq.qpid.protonj2.client.Receiver;
import com.rabbitmq.qpid.protonj2.client.Sender;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** AMQP 1.0 messages are stored as they arrived. After a restart, clients of both protocols receive them unchanged. */
class Amqp10RestartTest {

    @TempDir
    private Path directory;

    private JumpMq start() {
        return JumpMq.builder().port(0).dataDirectory(directory.resolve("data")).start();
    }

    private interface Action {
        void on(Connection connection) throws Exception;
    }

    private static void connected(JumpMq broker, Action action) throws Exception {
        try (Client client = Client.create();
                Connection connection = client.connect(
                        "127.0.0.1",
                        broker.port(),
                        new ConnectionOptions().user("guest").password("guest"))) {
            action.on(connection);
        }
    }

    private static void declare(JumpMq broker, String... queues) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        try (com.rabbitmq.client.Connection connection = factory.newConnection();
                Channel channel = connection.createChannel()) {
            for (String queue : queues) {
                channel.queueDeclare(queue, true, false, false, Map.of());
            }
        }
    }

    /** All bodies but the last are AMQP values, which AMQP 0-9-1 clients receive encoded. */
    private static List<Message<?>> messages() throws Exception {
        return List.of(
                Message.create("text"),
                Message.create(List.of("a", 1, true)),
                Message.create(Map.of("k", 5L)),
                Message.create("bytes".getBytes(UTF_8)));
    }

    /** Sends a message that the broker has to accept. */
    private static void send(Sender sender, Message<?> message) throws Exception {
        assertThat(sender.send(message)
                        .awaitSettlement(Timeouts.SECONDS, TimeUnit.SECONDS)
                        .remoteState()
                        .isAccepted())
                .isTrue();
    }

    @Test
    void messagesArriveUnchangedAfterARestart() throws Exception {
        try (JumpMq broker = start()) {
            declare(broker, "old", "new");
            connected(broker, connection -> {
                for (String queue : List.of("old", "new")) {
                    Sender sender = connection.openSender("/queues/" + queue);
                    for (Message<?> message : messages()) {
                        message.durable(true)
                                .priority((byte) 7)
                                .messageId("42")
                                .subject("subject")
                                .property("color", "red")
                                .annotation("x-mine", List.of(1, 2));
                        send(sender, message);
                    }
                }
            });
        }
        try (JumpMq broker = start()) {
            connected(broker, connection -> {
                Receiver receiver = connection.openReceiver("/queues/new");
                for (Message<?> sent : messages()) {
                    Delivery delivery = receiver.receive(Timeouts.SECONDS, TimeUnit.SECONDS);
                    assertThat(delivery).as("%s", sent.body()).isNotNull();
                    Message<Object> message = delivery.message();
                    assertThat(message.body()).isEqualTo(sent.body());
                    assertThat(message.durable()).isTrue();
                    assertThat(message.priority()).isEqualTo((byte) 7);
                    assertThat(message.subject()).isEqualTo("subject");
                    assertThat(message.property("color")).isEqualTo("red");
                    assertThat(message.annotation("x-mine")).isEqualTo(List.of(1, 2));
                    assertThat(message.annotation("x-routing-key")).isEqualTo("new");
                }
            });
            expectForOthers(broker);
        }
    }

    @Test
    @Tag("slow")
    void aMessageWithoutTheDurableFieldIsKeptAndDeliveredAsNotDurable() throws Exception {
        try (JumpMq broker = start()) {
            declare(broker, "q");
            connected(broker, connection -> {
                Sender sender = connection.openSender("/queues/q");
                for (Message<?> message : List.of(
                        Message.create("no header"),
                        Message.create("priority alone").priority((byte) 1),
                        Message.create("durable").durable(true))) {
                    send(sender, message);
                }
            });
        }
        try (JumpMq broker = start()) {
            connected(broker, connection -> {
                Receiver receiver = connection.openReceiver("/queues/q");
                for (String body : List.of("no header", "priority alone", "durable")) {
                    Delivery delivery = receiver.receive(Timeouts.SECONDS, TimeUnit.SECONDS);
                    assertThat(delivery).as(body).isNotNull();
                    assertThat(delivery.message().body()).isEqualTo(body);
                    assertThat(delivery.message().durable()).isEqualTo(body.equals("durable"));
                }
            });
        }
    }

    private static void expectForOthers(JumpMq broker) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        try (com.rabbitmq.client.Connection connection = factory.newConnection();
                Channel channel = connection.createChannel()) {
            for (String type : new String[] {"amqp-1.0", "amqp-1.0", "amqp-1.0", null}) {
                GetResponse message = channel.basicGet("old", true);
                assertThat(message.getProps().getType()).isEqualTo(type);
                assertThat(message.getProps().getMessageId()).isEqualTo("42");
                assertThat(message.getProps().getPriority()).isEqualTo(7);
                assertThat(message.getProps().getHeaders())
                        .containsOnlyKeys("color", "x-mine")
                        .containsEntry("x-mine", List.of(1, 2));
                if (type == null) {
                    assertThat(message.getBody()).asString(UTF_8).isEqualTo("bytes");
                }
            }
        }
    }
}
