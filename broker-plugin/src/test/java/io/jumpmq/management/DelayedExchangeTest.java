package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients and operators see of a delayed exchange. */
@Tag("slow")
class DelayedExchangeTest {
    private static final int HOUR = 3_600_000;
    private static final String HOLDING = "amq.delayed.later";

    @TempDir
    Path directory;

    private JumpMq broker;
    private Api api;
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void start() throws Exception {
        broker = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .prometheus(0)
                .dataDirectory(directory)
                .start();
        api = Api.of(broker);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setVirtualHost("/");
        factory.setAutomaticRecoveryEnabled(false);
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    private void declare(String name, String type) throws Exception {
        channel.exchangeDeclare(name, "x-delayed-message", true, false, Map.of("x-delayed-type", type));
    }

    private void bind(String queue, String exchange, String key) throws Exception {
        channel.queueDeclare(queue, true, false, false, Map.of());
        channel.queueBind(queue, exchange, key);
    }

    private static AMQP.BasicProperties.Builder delayed(Object delay) {
        return new AMQP.BasicProperties.Builder().deliveryMode(2).headers(Map.of("x-delay", delay));
    }

    private void publish(String exchange, String key, Object delay) throws Exception {
        channel.basicPublish(exchange, key, true, delayed(delay).build(), key.getBytes(UTF_8));
        channel.waitForConfirmsOrDie();
    }

    private GetResponse next(String queue) {
        return await().until(() -> channel.basicGet(queue, true), Objects::nonNull);
    }

    private Object nextDelay(String queue) {
        return next(queue).getProps().getHeaders().get("x-delay");
    }

    private void awaitPending(int count) {
        await().untilAsserted(() -> assertThat(api.get("exchanges/%2F/later")
                        .json()
                        .path("messages_delayed")
                        .asInt(-1))
                .isEqualTo(count));
    }

    private void awaitDrops(String reason, int count) {
        await().untilAsserted(() -> assertThat(api.get("overview")
                        .json()
                        .path("message_drops")
                        .path(reason)
                        .asInt())
                .isEqualTo(count));
    }

    private interface Use {
        void on(Channel channel) throws Exception;
    }

    private void assertRefused(String text, Use use) throws Exception {
        Channel own = connection.createChannel();
        assertThatThrownBy(() -> use.on(own)).rootCause().hasMessageContaining(text);
    }

    @Test
    void aDelayMayBeANumberOrNumericTextAndIsNegatedOnDelivery() throws Exception {
        declare("later", "direct");
        bind("q", "later", "k");
        for (Object delay : List.of((byte) 7, (short) 7, 7, 7L, 7.9f, 7.9, "7")) {
            publish("later", "k", delay);
            assertThat(nextDelay("q")).as("%s", delay.getClass()).isEqualTo(-7);
        }
        for (Object none : List.of(0, -HOUR, "soon", true)) {
            publish("later", "k", none);
            assertThat(channel.basicGet("q", true).getProps().getHeaders().get("x-delay"))
                    .hasToString(none.toString());
        }
        for (Object huge : List.of(1L << 32, Long.MAX_VALUE, 1e30, "9".repeat(30))) {
            publish("later", "k", huge);
        }
        publish("later", "k", 1);
        assertThat(nextDelay("q")).isEqualTo(-1);
        awaitPending(4);
    }

    @Test
    void aMessageIsRoutedWhenItIsDueAndOnlyAnUndelayedOneIsReturned() throws Exception {
        List<String> returned = new CopyOnWriteArrayList<>();
        channel.addReturnListener(one -> returned.add(one.getRoutingKey()));
        declare("later", "topic");
        publish("later", "held", 1);
        publish("later", "at-once", 0);
        awaitDrops("delayed_unroutable", 1);
        assertThat(returned).containsExactly("at-once");

        bind("rest", "amq.fanout", "");
        api.put("policies/%2F/p", "{\"pattern\":\"later\",\"definition\":{\"alternate-exchange\":\"amq.fanout\"}}");
        publish("later", "held", HOUR);
        publish("later", "due", 1);
        assertThat(next("rest").getEnvelope().getRoutingKey()).isEqualTo("due");
    }

    @Test
    void messagesFromTransactionsDeadLetteringAndOtherExchangesAreDelayed() throws Exception {
        declare("later", "fanout");
        declare("second", "fanout");
        channel.exchangeBind("later", "amq.direct", "k");
        channel.exchangeBind("second", "later", "");
        bind("q", "second", "");
        channel.queueDeclare(
                "dying", true, false, false, Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "later"));

        publish("amq.direct", "k", 1);
        GetResponse response = next("q");
        assertThat(response.getEnvelope().getExchange()).isEqualTo("amq.direct");
        assertThat(response.getProps().getHeaders()).containsEntry("x-delay", -1);
        publish("", "dying", 2);
        assertThat(nextDelay("q")).isEqualTo(-2);

        Channel transaction = connection.createChannel();
        transaction.txSelect();
        transaction.basicPublish("later", "", delayed(3).build(), new byte[0]);
        transaction.txRollback();
        transaction.basicPublish("later", "", delayed(4).build(), new byte[0]);
        transaction.txCommit();
        assertThat(nextDelay("q")).isEqualTo(-4);
    }

    @Test
    void aFullQueueGetsItsMessagesLaterAndInOrder() throws Exception {
        declare("later", "fanout");
        channel.queueDeclare("q", true, false, false, Map.of("x-max-length", 2, "x-overflow", "reject-publish"));
        channel.queueBind("q", "later", "");
        for (String key : List.of("a", "b", "c")) {
            publish("later", key, 1);
        }
        awaitPending(1);
        List<String> keys = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            keys.add(next("q").getEnvelope().getRoutingKey());
        }
        assertThat(keys).containsExactly("a", "b", "c");
    }

    @Test
    void aDelayedRingRoutesAsAnyRingAndSurvivesARestartAndAnImport() throws Exception {
        declare("later", "x-consistent-hash");
        bind("a", "later", "3");
        bind("b", "later", "2");
        Map<String, String> homes = new HashMap<>();
        for (int i = 0; i < 20; i++) {
            publish("later", "key" + i, 0);
            homes.put("key" + i, channel.basicGet("a", true) == null ? "b" : "a");
        }
        channel.queuePurge("b");
        assertThat(homes).containsValues("a", "b");
        JsonNode ring = api.get("rings/%2F/later").expect(200).json();
        assertThat(api.get("rings").text()).contains("later");
        publish("later", "held", HOUR);
        for (String key : homes.keySet()) {
            publish("later", key, 1);
        }
        awaitPending(1);

        stop();
        start();
        awaitPending(1);
        homes.forEach((key, home) ->
                assertThat(next(home).getEnvelope().getRoutingKey()).isEqualTo(key));

        String definitions = api.get("definitions").text();
        assertThat(definitions).doesNotContain(HOLDING);
        channel.exchangeDelete("later");
        awaitDrops("queue_deleted", 1);
        api.get("queues/%2F/" + HOLDING).expect(404);
        assertThat(api.post("definitions", definitions).status()).isBetween(200, 204);
        assertThat(api.get("rings/%2F/later").json().path("buckets")).isEqualTo(ring.path("buckets"));
        awaitPending(0);
    }

    @Test
    void operatorsSeeTheNumberOfDelayedMessagesButNotTheHoldingQueue() throws Exception {
        api.put("vhost-limits/%2F/max-queues", "{\"value\":1}");
        api.put("policies/%2F/all", "{\"pattern\":\"\",\"definition\":{\"max-length\":1,\"expires\":1}}");
        declare("later", "direct");
        publish("later", "k", HOUR);
        publish("later", "k", HOUR);
        publish("", HOLDING, HOUR);

        awaitPending(2);
        assertThat(Scrape.of(broker.prometheusPort(), "/metrics")
                        .value("jumpmq_exchange_messages_delayed", Map.of("vhost", "/", "exchange", "later")))
                .isEqualTo(2);
        assertThat(CommandLineRun.of("ctl", "list_exchanges", "name", "messages_delayed", "--uri", "" + api.base())
                        .out())
                .contains("later\t2");
        assertThat(api.get("queues").text() + api.get("bindings").text()).doesNotContain(HOLDING);
        assertThat(Scrape.of(broker.prometheusPort(), "/metrics").value("rabbitmq_queue_messages", Map.of()))
                .isZero();
        assertThat(api.get("queues?holding=true").text()).contains(HOLDING);
        channel.queueDeclare("within-the-limit", true, false, false, Map.of());

        for (Use use : List.<Use>of(
                own -> own.basicGet(HOLDING, true),
                own -> own.queuePurge(HOLDING),
                own -> own.queueDelete(HOLDING),
                own -> own.queueBind(HOLDING, "amq.fanout", ""))) {
            assertRefused("holds the pending messages", use);
        }
        assertThat(api.delete("queues/%2F/" + HOLDING + "/contents").text()).contains("holds the pending messages");
        api.delete("vhosts/%2F").expect(204);
        awaitDrops("queue_deleted", 2);
    }

    @Test
    void theDelayedTypeIsValidatedAndALongExchangeNameIsAccepted() throws Exception {
        assertRefused("must be an existing exchange type", own -> own.exchangeDeclare("x", "x-delayed-message"));
        assertRefused(
                "can't be used",
                own -> own.exchangeDeclare(
                        "x", "x-delayed-message", true, false, Map.of("x-delayed-type", "x-delayed-message")));
        String name = "n".repeat(255);
        declare(name, "fanout");
        bind("q", name, "");
        publish(name, "", 1);
        assertThat(nextDelay("q")).isEqualTo(-1);
    }

    @Test
    void messagesThatWaitForAFullQueueFollowTheBindingsWhenItIsUnbound() throws Exception {
        declare("later", "x-consistent-hash");
        channel.queueDeclare("full", true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        channel.queueBind("full", "later", "1");
        publish("later", "a", 1);
        publish("later", "b", 1);
        awaitPending(1);

        bind("q", "later", "1");
        channel.queueUnbind("full", "later", "1");

        assertThat(next("q").getEnvelope().getRoutingKey()).isEqualTo("b");
        awaitPending(0);
    }
}
