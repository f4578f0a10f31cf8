package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.app.JumpMq;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** A setting without effect gets one log line and a note in the API, and is not listed as effective. */
class IgnoredSettingsTest {
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("jumpmq.server");
    private static JumpMq broker;
    private static Api api;

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final String name = Api.unique("ignored");

    @BeforeAll
    static void start() {
        broker = JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
        api = Api.of(broker);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @BeforeEach
    void listen() {
        log.start();
        LOGGER.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        LOGGER.detachAppender(log);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    queues    | 'x-max-lenght': 1            | x-max-lenght  | does not support
                    queues    | 'message-ttl': 1             | message-ttl   | use the name x-message-ttl
                    queues    | 'x-queue-mode': 'lazy'       | x-queue-mode  | page to disk
                    queues    | 'x-hash-header': 'customer'  | x-hash-header | only to elastic queues
                    exchanges | 'x-hash-header': 'customer'  | x-hash-header | use the name hash-header
                    exchanges | 'x-message-ttl': 1           | x-message-ttl | does not support
                    """)
    void anIgnoredArgumentIsReportedOnce(String kind, String argument, String key, String reason) {
        for (int status : new int[] {201, 204}) {
            put(kind, name, "{'type': 'x-consistent-hash', 'arguments': {" + argument + "}}")
                    .expect(status);
        }

        assertReported(get(kind), key, reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    classic | delivery-limit          | 3                | only to quorum queues
                    classic | member-grace            | 3                | only to elastic queues
                    classic | max-age                 | "1h"             | does not support
                    classic | alternate-exchange      | "other"          | only to exchanges
                    classic | dead-letter-routing-key | "key"            | no dead-letter exchange
                    quorum  | dead-letter-strategy    | "at-least-once"  | reject-publish
                    quorum  | overflow                | "reject-publish" | x-overflow overrides
                    """)
    void anIgnoredPolicyKeyIsReportedOnceAndIsNotListedAsEffective(
            String type, String key, String value, String reason) {
        String queue = "{'durable': true, 'arguments': {'x-overflow': 'drop-head', 'x-queue-type': '" + type + "'}}";
        put("queues", name, queue).expect(201);
        put(
                        "policies",
                        name,
                        "{'pattern': '%s', 'definition': {'max-length': 9, '%s': %s}}".formatted(name, key, value))
                .expect(201);
        assertThat(lines()).hasSize(1);
        put("queues", name + "-second", queue).expect(201);

        assertReported(get("queues"), key, reason);
        assertThat(get("queues").path("effective_policy_definition")).hasToString("{\"max-length\":9}");
    }

    @Test
    void aPolicyLimitAboveTheQueuesOwnLimitIsNotReportedAsIgnored() {
        put("policies", name, "{'pattern': '^" + name + "$', 'definition': {'max-length': 10}}")
                .expect(201);
        put("queues", name, "{'durable': true, 'arguments': {'x-max-length': 5}}")
                .expect(201);

        assertThat(get("queues").has("ignored_settings")).isFalse();
        assertThat(get("queues").path("effective_policy_definition")).hasToString("{\"max-length\":10}");
    }

    @Test
    void aPolicyReportsKeysThatApplyToNoneOfItsObjects() {
        put("policies", name, "{'pattern': '^none$', 'apply-to': 'exchanges', 'definition': {'expires': 9}}")
                .expect(201);

        assertReported(get("policies"), "expires", "only to queues");
    }

    @Test
    void ignoredArgumentsOfBindingsAndConsumersAreReported() throws Exception {
        try (Connection connection = connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(name, true, false, false, Map.of());
            channel.queueBind(name, "amq.headers", "", Map.of("x-match", "all", "x-tenant", "a", "kind", "b"));
            assertReported(
                    api.get("bindings/%2F/e/amq.headers/q/" + name).json().path(0), "x-tenant", "all-with-x");

            log.list.clear();
            channel.basicConsume(name, true, Map.of("x-weight", 2, "x-priority", 1), new DefaultConsumer(channel));
            assertReported(get("queues").at("/consumer_details/0"), "x-weight", "only to elastic queues");
        }
    }

    @ParameterizedTest
    @CsvSource({"false, x-concurrency, only to elastic queues", "true, concurrency, use the name x-concurrency"})
    void aMisplacedOrMisspeltConcurrencyIsReported(boolean isElastic, String key, String reason) throws Exception {
        try (Connection connection = connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(name, true, false, false, isElastic ? Map.of("x-elastic", true) : Map.of());
            channel.basicConsume(name, false, Map.of(key, 8), new DefaultConsumer(channel));

            JsonNode consumer = get("queues").at("/consumer_details/0");
            assertReported(consumer, key, reason);
            assertThat(consumer.path("arguments").path(key).asInt()).isEqualTo(8);
        }
    }

    @ParameterizedTest
    @CsvSource({"x-member-id, worker", "x-assignment-headers, true"})
    void theArgumentsOfARingsWorkerAreReportedOnlyWithoutASingleActiveConsumer(String key, String value)
            throws Exception {
        try (Connection connection = connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(name + "-single", true, false, false, Map.of("x-single-active-consumer", true));
            channel.basicConsume(name + "-single", false, Map.of(key, value), new DefaultConsumer(channel));
            assertThat(lines()).isEmpty();

            channel.queueDeclare(name, true, false, false, Map.of());
            channel.basicConsume(name, false, Map.of(key, value), new DefaultConsumer(channel));
            assertReported(get("queues").at("/consumer_details/0"), key, "a single active consumer");
        }
    }

    @Test
    void warningsAboutOneArgumentDoNotSuppressThoseAboutAnother() {
        for (int i = 0; i < 12; i++) {
            put("queues", name + "-" + i, "{'arguments': {'x-frequent': 1}}").expect(201);
        }
        put("queues", name, "{'arguments': {'x-rare': 1}}").expect(201);

        assertThat(lines()).hasSize(11).last().asString().contains("x-rare");
    }

    @Test
    void anElasticQueueAcceptsArgumentsAsStringsAndWarnsOnceOfAutomaticAcknowledgement() throws Exception {
        try (Connection connection = connect()) {
            Channel channel = connection.createChannel();
            Map<String, Object> text = Map.of("x-elastic", "true", "x-elastic-buckets", "64", "x-hash-header", "1");
            Map<String, Object> typed = Map.of("x-elastic", true, "x-elastic-buckets", 64, "x-hash-header", "1");
            for (Map<String, Object> arguments : List.of(text, typed, text)) {
                channel.queueDeclare(name, true, false, false, arguments);
            }
            channel.basicConsume(
                    name, false, Map.of("x-weight", "2", "x-concurrency", "8"), new DefaultConsumer(channel));
            assertThat(get("queues").has("ignored_settings")).isFalse();
            assertThat(lines()).isEmpty();

            channel.basicConsume(name, true, new DefaultConsumer(channel));
            channel.basicConsume(name, true, new DefaultConsumer(channel));
            assertThat(lines()).singleElement().asString().contains(name, "use manual acknowledgement");
        }
    }

    private void assertReported(JsonNode object, String key, String reason) {
        assertThat(object.path("ignored_settings")).hasSize(1);
        assertThat(object.at("/ignored_settings/0/key").asText()).isEqualTo(key);
        assertThat(object.at("/ignored_settings/0/reason").asText()).contains(reason);
        assertThat(lines()).singleElement().asString().contains("'" + key + "'", "has no effect", reason);
    }

    private List<String> lines() {
        return log.list.stream()
                .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    private JsonNode get(String kind) {
        return api.get(kind + "/%2F/" + name).expect(200).json();
    }

    private static Api.Answer put(String kind, String name, String json) {
        return api.put(kind + "/%2F/" + name, json.replace('\'', '"'));
    }

    private static Connection connect() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        return factory.newConnection();
    }
}
