package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Requests of a worker whose Java client has recovered its connection, and so shows other delivery tags than the broker's. */
class RecoveredWorkerTest extends KeyScenario {
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final List<Delivery> deliveries = new CopyOnWriteArrayList<>();

    @Test
    void aPostponementByDeliveryTagClosesTheChannelSoThatTheAcknowledgementLosesNoJob() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-hash-header", "customer"));
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setNetworkRecoveryInterval(10);
        factory.setSocketConfigurator(sockets::add);
        Connection recovering = factory.newConnection();
        try {
            Channel worker = recovering.createChannel();
            worker.basicQos(10);
            worker.basicConsume("work", false, (tag, delivery) -> deliveries.add(delivery), tag -> {});
            publish("", "work", Map.of("customer", "a"), "done");
            worker.basicAck(awaitTag("done"), false);
            await().until(() ->
                    api.get("queues/%2F/work").json().path("messages").asInt(-1) == 0);

            sockets.get(0).close();
            await().until(() -> sockets.size() == 2 && worker.isOpen());
            publish("", "work", Map.of("customer", "b"), "postponed");
            long tag = awaitTag("postponed");
            publish("", "work", Map.of("customer", "c"), "next");
            awaitTag("next");
            assertThat(tag).as("the broker's tag of the next delivery").isEqualTo(2);

            postponeAndAcknowledge(worker, tag);
            List<String> left = new ArrayList<>();
            await().untilAsserted(() -> {
                left.addAll(drain("work"));
                assertThat(left).containsExactlyInAnyOrder("postponed", "next");
            });
            assertThat(worker.getCloseReason()).hasMessageContaining("the header 'receipt' is missing");
        } finally {
            recovering.abort();
        }
    }

    @Test
    void aReceiptNamesItsOwnDeliveryBeforeAndAfterARecovery() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-hash-header", "customer"));
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setNetworkRecoveryInterval(10);
        factory.setSocketConfigurator(sockets::add);
        try (Connection recovering = factory.newConnection()) {
            Channel worker = recovering.createChannel();
            List<String> returned = new CopyOnWriteArrayList<>();
            worker.addReturnListener(request -> returned.add(request.getReplyText()));
            worker.confirmSelect();
            worker.basicQos(10);
            worker.basicConsume("work", false, (tag, delivery) -> deliveries.add(delivery), tag -> {});
            publish("", "work", Map.of("customer", "a"), "running");
            awaitTag("running");
            Delivery stale = deliveries.remove(0);
            sockets.get(0).close();
            long running = awaitTag("running");
            publish("", "work", Map.of("customer", "b"), "postponed");
            awaitTag("postponed");

            for (Delivery delivery : List.of(stale, deliveries.get(1))) {
                Object receipt = delivery.getProperties().getHeaders().get("x-receipt");
                AMQP.BasicProperties request = new AMQP.BasicProperties.Builder()
                        .headers(Map.of("receipt", receipt, "ms", 600_000))
                        .build();
                worker.basicPublish("amq.delivery", "postpone", true, request, new byte[0]);
                worker.basicNack(delivery.getEnvelope().getDeliveryTag(), false, true);
            }
            worker.waitForConfirmsOrDie(Timeouts.MILLIS);
            worker.basicAck(running, false);

            assertThat(returned).singleElement().asString().contains("the receipt is unknown");
            await().untilAsserted(() -> assertThat(queues(0, "stuck work")).contains("postponed: 1"));
            await().until(() ->
                    api.get("queues/%2F/work").json().path("messages").asInt() == 1);
            assertThat(deliveries).hasSize(2);
        }
    }

    private long awaitTag(String body) {
        return await().until(
                        () -> deliveries.stream()
                                .filter(delivery -> new String(delivery.getBody(), UTF_8).equals(body))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow()
                .getEnvelope()
                .getDeliveryTag();
    }

    /** As a framework does, which acknowledges when the handler returns. It then waits for the broker to handle both. */
    private static void postponeAndAcknowledge(Channel worker, long tag) {
        AMQP.BasicProperties request = new AMQP.BasicProperties.Builder()
                .headers(Map.of("tag", tag, "ms", 0))
                .build();
        try {
            worker.basicPublish("amq.delivery", "postpone", request, new byte[0]);
            worker.basicAck(tag, false);
            worker.basicQos(10);
        } catch (IOException | ShutdownSignalException closed) {
            assertThat(worker.isOpen()).isFalse();
        }
    }
}
