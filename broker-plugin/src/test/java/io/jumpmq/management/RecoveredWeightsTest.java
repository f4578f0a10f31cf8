package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Recoverable;
import com.rabbitmq.client.RecoveryListener;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The Java client repeats all its binds when it recovers a connection. These tests follow the manual's way to change a
 * weight from a client, on the ring {@code x}, whose queues a, b and c start at 100.
 */
@Tag("slow")
class RecoveredWeightsTest extends BrokerScene {
    private final AtomicReference<Socket> socket = new AtomicReference<>();
    private final AtomicInteger recoveries = new AtomicInteger();
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void connect() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setNetworkRecoveryInterval(10);
        factory.setSocketConfigurator(socket::set);
        connection = factory.newConnection();
        ((Recoverable) connection).addRecoveryListener(new RecoveryListener() {
            @Override
            public void handleRecovery(Recoverable recovered) {
                recoveries.incrementAndGet();
            }

            @Override
            public void handleRecoveryStarted(Recoverable recovering) {}
        });
        channel = connection.createChannel();
        channel.exchangeDeclare("x", "x-consistent-hash", true);
        for (String queue : List.of("a", "b", "c")) {
            add(queue);
        }
    }

    @AfterEach
    void disconnect() {
        connection.abort();
    }

    private void add(String queue) throws IOException {
        channel.queueDeclare(queue, true, false, false, null);
        channel.queueBind(queue, "x", "100");
    }

    /** Changes the weight of a from 100 to each of these in turn, as the manual shows. */
    private void changeTo(String... weights) throws IOException {
        String earlier = "100";
        Map<String, Object> earlierArguments = null;
        for (String weight : weights) {
            Map<String, Object> arguments = Map.of("weight", weight);
            channel.queueBind("a", "x", weight, arguments);
            JsonNode bound = ring();
            channel.queueUnbind("a", "x", earlier, earlierArguments);
            assertThat(ring()).as("after the unbind of %s", earlier).isEqualTo(bound);
            earlier = weight;
            earlierArguments = arguments;
        }
    }

    private void breakConnection() throws IOException {
        int before = recoveries.get();
        socket.get().close();
        await().until(() -> recoveries.get() > before);
    }

    private void assertThatARecoveryChangesNothing() throws IOException {
        JsonNode before = ring();
        breakConnection();
        assertThat(ring()).isEqualTo(before);
    }

    /** The buckets, the digest and the epoch. */
    private JsonNode ring() {
        return get("rings/%2F/x/export");
    }

    private List<String> weightOfA() {
        return get("bindings/%2F/e/x/q/a").findValuesAsText("routing_key");
    }

    @Test
    void withoutTheUnbindARecoveryMovesKeysAndTheProblemNamesThatCause() throws IOException {
        channel.queueBind("a", "x", "200");
        add("d");
        String digest = ring().path("digest").asText();

        breakConnection();

        assertThat(weightOfA()).containsExactly("200");
        assertThat(ring().path("digest").asText()).isNotEqualTo(digest);
        assertThat(problems("weight_flapping"))
                .singleElement()
                .asString()
                .contains("when it reconnects", "unbind the earlier key");
    }

    @ParameterizedTest
    @ValueSource(strings = {"200", "50", "200 100", "200 100 200"})
    void withTheUnbindARecoveryMovesNoKey(String series) throws IOException {
        String[] weights = series.split(" ");
        changeTo(weights);
        add("d");

        assertThatARecoveryChangesNothing();
        assertThat(weightOfA()).containsExactly(weights[weights.length - 1]);
    }

    @ParameterizedTest
    @ValueSource(strings = {"100", "200", "300"})
    void theUnbindKeepsAPinnedQueueOnTheRing(String pinned) throws IOException {
        run("ring set x a=" + pinned + " --pin --yes");
        String digest = ring().path("digest").asText();

        changeTo("200", "100", "200");

        assertThatARecoveryChangesNothing();
        assertThat(weightOfA()).containsExactly(pinned);
        assertThat(ring().path("digest").asText()).isEqualTo(digest);
    }

    @ParameterizedTest
    @ValueSource(strings = {"200", "300"})
    void theUnbindKeepsAQueueWhoseWeightAnOperatorHadSet(String set) throws IOException {
        run("ring set x a=" + set + " --yes");

        changeTo("200");

        assertThatARecoveryChangesNothing();
        assertThat(weightOfA()).containsExactly("200");
    }

    @Test
    void withoutTheArgumentTheUnbindIsSafeUnlessTheEarlierWeightIsPinned() throws IOException {
        channel.queueBind("a", "x", "200");
        channel.queueUnbind("a", "x", "100");
        add("d");
        assertThatARecoveryChangesNothing();
        run("ring set x a=200 --pin");

        channel.queueBind("a", "x", "100");
        channel.queueUnbind("a", "x", "200");

        assertThat(weightOfA()).isEmpty();
    }
}
