package io.jumpmq.conformance;

import static io.jumpmq.conformance.BrokerUnderTest.unique;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.qpid.protonj2.client.Client;
import com.rabbitmq.qpid.protonj2.client.ConnectionOptions;
import com.rabbitmq.qpid.protonj2.client.Message;
import com.rabbitmq.qpid.protonj2.client.Sender;
import com.rabbitmq.qpid.protonj2.client.Tracker;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.testing.Timeouts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.apache.commons.math3.stat.inference.ChiSquareTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * End to end: every message that RabbitMQ's client publishes is in the queue that the ring predicts, and the
 * distribution is uniform.
 *
 * <p>Each case publishes n = 150,000 messages with different keys to eight queues of weights 1, 1, 2, 2, 3, 3, 6 and 6.
 * The hypothesis is that a key goes to each queue with a probability equal to its share of the weights. Pearson's
 * chi-squared test with 7 degrees of freedom rejects it at a level of α = 0.01 shared by the six cases (Bonferroni:
 * 0.0016 each). Keys and hashes are fixed, so the outcome is fixed too.
 */
class UniformityTest {
    /** A cluster gets fewer messages, because there the test only needs to show that the counts are as predicted. */
    private static final int MESSAGES = TestedBroker.isCluster() ? 15_000 : 150_000;

    private static final int[] WEIGHTS = {1, 1, 2, 2, 3, 3, 6, 6};
    private static final double ALPHA = 0.01 / 6;
    private static final byte[] BODY = {1};
    private static final String SAME_FOR_ALL = "the same for all";

    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    /** Stores a key in the header or property that the exchange hashes. */
    private interface Carrier {
        void put(AMQP.BasicProperties.Builder properties, String key);
    }

    @Test
    @JumpMqOnly("jump is the default here")
    void routingKeysAreSpreadByWeight() throws Exception {
        spreadEvenly(Map.of(), i -> "order-" + i, key -> key, (properties, key) -> {});
    }

    @Test
    @JumpMqOnly("jump is the default here")
    @Tag("slow")
    void headerValuesAreSpreadByWeight() throws Exception {
        spreadEvenly(
                Map.of("hash-header", "customer"),
                i -> "customer " + i,
                key -> SAME_FOR_ALL,
                (properties, key) -> properties.headers(Map.of("customer", key)));
    }

    @Test
    @JumpMqOnly("jump is the default here")
    @Tag("slow")
    void messageIdsAreSpreadByWeight() throws Exception {
        spreadEvenly(
                Map.of("hash-property", "message_id"),
                Integer::toHexString,
                key -> SAME_FOR_ALL,
                AMQP.BasicProperties.Builder::messageId);
    }

    @Test
    @JumpMqOnly("jump is the default here")
    @Tag("slow")
    void correlationIdsAreSpreadByWeight() throws Exception {
        spreadEvenly(
                Map.of("hash-property", "correlation_id"),
                i -> "request/" + i,
                key -> SAME_FOR_ALL,
                AMQP.BasicProperties.Builder::correlationId);
    }

    @Test
    @JumpMqOnly("jump is the default here")
    @SuppressWarnings("JavaUtilDate") // The client's API takes only a Date.
    @Tag("slow")
    void timestampsAreSpreadByWeight() throws Exception {
        spreadEvenly(
                Map.of("hash-property", "timestamp"),
                i -> String.valueOf(1_700_000_000L + i),
                key -> SAME_FOR_ALL,
                (properties, key) -> properties.timestamp(new Date(Long.parseLong(key) * 1_000)));
    }

    @Test
    @JumpMqOnly("jump is the default here")
    @Tag("slow")
    void routingKeysAreSpreadByWeightOverAmqp10() throws Exception {
        ConnectionFactory factory = BrokerUnderTest.factory();
        ConnectionOptions login = new ConnectionOptions().user("guest").password("guest");
        try (Client client = Client.create();
                com.rabbitmq.qpid.protonj2.client.Connection connection =
                        client.connect(factory.getHost(), factory.getPort(), login)) {
            Sender sender = connection.openAnonymousSender();
            List<Tracker> sent = new ArrayList<>();
            spreadEvenly(
                    Map.of(),
                    i -> "order-" + i,
                    (exchange, key) ->
                            sent.add(sender.send(Message.create(BODY).to("/exchanges/" + exchange + "/" + key))),
                    () -> {
                        for (Tracker message : sent) {
                            message.awaitAccepted(Timeouts.SECONDS, TimeUnit.SECONDS);
                        }
                    });
        }
    }

    /** Publishes a message over either protocol. */
    private interface Publishing {
        void publish(String exchange, String key) throws Exception;
    }

    private void spreadEvenly(
            Map<String, Object> arguments, IntFunction<String> keys, UnaryOperator<String> routingKey, Carrier carrier)
            throws Exception {
        Channel channel = broker.channel();
        channel.confirmSelect();
        spreadEvenly(
                arguments,
                keys,
                (exchange, key) -> {
                    AMQP.BasicProperties.Builder properties = new AMQP.BasicProperties.Builder();
                    carrier.put(properties, key);
                    channel.basicPublish(exchange, routingKey.apply(key), properties.build(), BODY);
                },
                () -> channel.waitForConfirmsOrDie(Timeouts.MILLIS));
    }

    private void spreadEvenly(
            Map<String, Object> arguments,
            IntFunction<String> keys,
            Publishing publishing,
            BrokerUnderTest.Action awaiting)
            throws Exception {
        Channel channel = broker.channel();
        String exchange = unique("uniform");
        channel.exchangeDeclare(exchange, "x-consistent-hash", false, true, arguments);
        Ring<String> ring = new Ring<>(HashAlgorithm.JUMP);
        Map<String, Long> predicted = new LinkedHashMap<>();
        for (int weight : WEIGHTS) {
            String queue = broker.queue();
            channel.queueBind(queue, exchange, String.valueOf(weight));
            ring.bind(queue, weight);
            predicted.put(queue, 0L);
        }
        for (int i = 0; i < MESSAGES; i++) {
            String key = keys.apply(i);
            publishing.publish(exchange, key);
            String queue = ring.state().destinationOf(HashAlgorithm.JUMP.hash(key.getBytes(UTF_8)));
            predicted.merge(String.valueOf(queue), 1L, Long::sum);
        }
        awaiting.run();

        Map<String, Long> observed = new LinkedHashMap<>();
        for (String queue : predicted.keySet()) {
            observed.put(queue, channel.messageCount(queue));
        }
        assertThat(observed).as("each queue has exactly what the ring says").isEqualTo(predicted);
        assertThat(pValue(List.copyOf(observed.values())))
                .as("p-value of %s for weights %s", observed.values(), Arrays.toString(WEIGHTS))
                .isGreaterThanOrEqualTo(ALPHA);
    }

    private static double pValue(List<Long> observed) {
        double buckets = Arrays.stream(WEIGHTS).sum();
        double[] expected = Arrays.stream(WEIGHTS)
                .mapToDouble(weight -> MESSAGES * weight / buckets)
                .toArray();
        long[] counts = observed.stream().mapToLong(Long::longValue).toArray();
        return new ChiSquareTest().chiSquareTest(expected, counts);
    }
}
