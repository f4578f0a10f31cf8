package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A queue of the type elastic on a running broker: what it does, and what the API and the command line say of it. */
class ElasticTypeApiTest {
    private static JumpMq broker;
    private static Api api;
    private static Connection connection;

    private final String name = Api.unique("elastic");

    @BeforeAll
    static void start() throws Exception {
        broker = JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
        api = Api.of(broker);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
    }

    @AfterAll
    static void stop() throws Exception {
        connection.close();
        broker.close();
    }

    private void put(String path, String json) {
        api.put(path, json.replace('\'', '"')).expect(201);
    }

    private void setPolicy(String kind, String definition) {
        put(kind + "/%2F/" + name, "{'pattern': '^" + name + "$', 'definition': {" + definition + "}}");
    }

    private List<String> settings() {
        return api.get("queues/%2F/" + name)
                .json()
                .path("effective_settings")
                .valueStream()
                .map(one -> one.path("key").asText() + "=" + one.path("value").asText() + " "
                        + one.path("source").asText())
                .toList();
    }

    private static String ctl(String words) {
        CommandLineRun run =
                CommandLineRun.of(("ctl " + words + " --uri http://127.0.0.1:" + broker.managementPort()).split(" "));
        assertThat(run.code()).as(run.err()).isZero();
        return run.out();
    }

    @Test
    void theTwentiethNackDeadLettersAMessageAndTheNextOneOfItsKeyIsDelivered() throws Exception {
        Channel channel = connection.createChannel();
        String dead = channel.queueDeclare().getQueue();
        channel.queueDeclare(name, true, false, false, Map.of("x-queue-type", "elastic"));
        setPolicy(
                "policies",
                "'delayed-retry-max': 1, 'dead-letter-exchange': '', 'dead-letter-routing-key': '" + dead + "'");
        channel.basicPublish("", name, null, new byte[] {1});
        channel.basicPublish("", name, null, new byte[0]);
        AtomicInteger failures = new AtomicInteger();
        CompletableFuture<Integer> failuresBeforeNext = new CompletableFuture<>();
        CompletableFuture<byte[]> deadLetter = new CompletableFuture<>();

        channel.basicConsume(dead, true, (tag, delivery) -> deadLetter.complete(delivery.getBody()), tag -> {});
        channel.basicConsume(
                name,
                false,
                (tag, delivery) -> {
                    if (delivery.getBody().length == 0) {
                        failuresBeforeNext.complete(failures.get());
                    } else {
                        failures.incrementAndGet();
                        channel.basicNack(delivery.getEnvelope().getDeliveryTag(), true, true);
                    }
                },
                tag -> {});

        assertThat(failuresBeforeNext.get(30, TimeUnit.SECONDS)).isEqualTo(20);
        assertThat(deadLetter.get(30, TimeUnit.SECONDS)).containsExactly(1);
    }

    @Test
    void duplicatesAreDetectedByTheHeaderAndNotByTheMessageId() throws Exception {
        Channel channel = connection.createChannel();
        channel.queueDeclare(name, true, false, false, Map.of("x-queue-type", "elastic"));
        channel.confirmSelect();
        AMQP.BasicProperties withId =
                new AMQP.BasicProperties.Builder().messageId("a").build();
        AMQP.BasicProperties withHeader =
                withId.builder().headers(Map.of("x-deduplication-header", "b")).build();
        for (AMQP.BasicProperties properties : List.of(withId, withId, withHeader, withHeader)) {
            channel.basicPublish("", name, properties, new byte[0]);
        }
        channel.waitForConfirmsOrDie(30_000);
        assertThat(channel.messageCount(name)).isEqualTo(3);
    }

    @Test
    void eachEffectiveSettingShowsWhetherADefaultAnArgumentOrAPolicySetIt() {
        put(
                "queues/%2F/" + name,
                "{'durable': true, 'arguments': {'x-queue-type': 'elastic', 'x-delayed-retry-min': '500'}}");
        assertThat(settings())
                .contains("balance=auto default", "delayed-retry-min=500 argument", "delivery-limit=null default");

        setPolicy("policies", "'delayed-retry-min': 900, 'balance': 'load', 'dead-letter-exchange': 'dead'");
        assertThat(settings())
                .contains(
                        "balance=load policy",
                        "delayed-retry-min=500 argument",
                        "delivery-limit=19 default",
                        "dead-letter-strategy=at-least-once default");

        setPolicy("operator-policies", "'delayed-retry-min': 700, 'overflow': 'drop-head', 'delivery-limit': -1");
        assertThat(settings())
                .contains(
                        "delayed-retry-min=700 operator_policy",
                        "delivery-limit=null operator_policy",
                        "dead-letter-strategy=at-most-once operator_policy");
        assertThat(ctl("list_queues name effective_settings")).contains("operator_policy");
    }

    @Test
    void aQueueGetsTheTypeFromItsVirtualHostsDefaultOrFromAnImport() {
        ctl("add_vhost " + name + " --default-queue-type elastic");
        put("queues/" + name + "/by-default", "{'durable': true}");
        put("queues/" + name + "/transient", "{'auto_delete': true}");
        api.post("definitions/" + name, "{\"queues\": [{\"name\": \"imported\", \"type\": \"elastic\"}]}");

        for (String queue : List.of("by-default", "imported")) {
            JsonNode document = api.get("queues/" + name + "/" + queue).json();
            assertThat(document.at("/arguments/x-queue-type").asText()).isEqualTo("elastic");
            assertThat(document.path("type").asText()).isEqualTo("quorum");
            assertThat(document.path("elastic").asBoolean()).isTrue();
        }
        assertThat(api.get("queues/" + name + "/transient").json().has("elastic"))
                .isFalse();
    }
}
