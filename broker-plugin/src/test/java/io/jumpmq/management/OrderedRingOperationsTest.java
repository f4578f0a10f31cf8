package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What operators see of the ordered ring {@code x}, whose queue {@code old} has three messages and no consumer. */
@Tag("slow")
class OrderedRingOperationsTest {
    private final JumpMq broker = JumpMq.builder()
            .host("127.0.0.1")
            .port(0)
            .management(0)
            .prometheus(0)
            .start();
    private final Api api = Api.of(broker);
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void declare() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.exchangeDeclare("x", "x-consistent-hash");
        setTimeout(0);
        for (String queue : List.of("old", "new", "third")) {
            channel.queueDeclare(queue, true, false, false, null);
        }
        channel.queueBind("old", "x", "1");
        publish(3);
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    private void setTimeout(int millis) {
        api.put("policies/%2F/p", """
                {"pattern": "^x$", "definition": {"ordered": true, "ordered-timeout": %d}}""".formatted(millis));
    }

    private void publish(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            channel.basicPublish("x", "key", null, null);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    private CommandLineRun ring(String arguments) {
        return CommandLineRun.of(
                ("ring " + arguments + " --uri http://127.0.0.1:" + broker.managementPort()).split(" "));
    }

    private String metrics() throws IOException {
        try (InputStream in = URI.create("http://127.0.0.1:" + broker.prometheusPort() + "/metrics")
                .toURL()
                .openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    @Test
    void ringWaitsAreEstimatedShownAndReleased() throws Exception {
        await().untilAsserted(() -> assertThat(ring("preview x new=1").out())
                .contains("wait until old has settled 3 messages", "settled nothing recently."));
        ring("set x old=0 new=1 --yes");
        publish(1);
        ring("set x new=0 third=1 --yes");
        channel.basicGet("old", true);

        await().untilAsserted(
                        () -> assertThat(ring("show x").out())
                                .contains(
                                        "moved to new wait for old to settle 2 messages from before epoch 3\n",
                                        "moved to third wait for new to settle 1 message from before epoch 5; it waits for an earlier change"));
        assertThat(Api.json(ring("show x --format json").out()).at("/waits/0")).isEqualTo(Api.json("""
                {"queues": ["new"], "waits_for": "old", "epoch": 3, "messages": 2, "chained": false}"""));
        assertThat(metrics())
                .containsPattern("jumpmq_ring_waiting_queues.*} 2")
                .containsPattern("jumpmq_ring_wait_messages.*queue=\"new\".*waits_for=\"old\"} 2");
        assertThat(channel.basicGet("new", true)).isNull();

        assertThat(ring("release x").out()).startsWith("Released new, third.");

        await().until(() -> channel.basicGet("new", true) != null);
        assertThat(ring("release x").out()).startsWith("Nothing to do");
        assertThat(ring("show x").out())
                .contains("gave up order after 2 changes", "an operator released the wait for new");
        assertThat(ring("release missing").err()).contains("there is no exchange 'missing'");
    }

    @Test
    void releasingNeedsWritePermissionOnTheWaitingQueues() {
        ring("set x new=1 --yes");
        api.put("users/u", "{\"password\": \"p\", \"tags\": \"management\"}");
        api.put("permissions/%2F/u", "{\"configure\": \"\", \"read\": \".*\", \"write\": \"old\"}");

        assertThat(api.as("u", "p").post("rings/%2F/x/release", "").text()).contains("queue 'new'", "refused");
        assertThat(api.get("rings/%2F/x").json().path("waiting_queues").asInt()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deleteIfEmptyRefusesAnOrderedRingsQueueWithUnacknowledgedDeliveries(boolean isUnbound) throws Exception {
        long tag = channel.basicGet("old", false).getEnvelope().getDeliveryTag();
        channel.queuePurge("old");
        if (isUnbound) {
            ring("set x old=0 new=1 --yes");
        }

        assertThatThrownBy(() -> connection.createChannel().queueDelete("old", false, true))
                .hasStackTraceContaining("not empty");

        channel.basicAck(tag, false);
        assertThat(channel.queueDelete("old", false, true).getMessageCount()).isZero();
    }

    private List<String> lostOrder() {
        return api.get("rings/%2F/x")
                .json()
                .path("lost_order")
                .valueStream()
                .map(lost ->
                        lost.path("queue").asText() + " " + lost.path("cause").asText())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"old=0 new=1", "old=1 new=1"})
    void deletingAQueueWithUnacknowledgedDeliveriesIsReportedAsLostKeyOrder(String weights) throws Exception {
        channel.basicGet("old", false);
        ring("set x " + weights + " --yes");

        channel.queueDelete("old");

        // If the queue is still on the ring, its deletion is a second ring change, which loses key order too.
        await().untilAsserted(() ->
                assertThat(lostOrder()).containsOnly("old deleted").hasSize(weights.startsWith("old=0") ? 1 : 2));
        assertThat(ring("show x").out()).contains("old was deleted with unacknowledged deliveries");
    }

    @Test
    void movingMessagesDuringARingWaitIsReportedAsLostKeyOrder() throws Exception {
        api.post("queues/%2F/old/move", "{\"exchange\": \"x\", \"count\": 1}").expect(200);
        ring("set x old=0 third=1 --yes");
        ring("set x third=0 new=1 --yes");
        // Neither this deletion nor the first move, which came before the ring wait, may be reported as lost key order.
        channel.queueDelete("third");

        api.post("queues/%2F/old/move", "{\"exchange\": \"x\", \"count\": 3}").expect(200);

        await().untilAsserted(() -> assertThat(lostOrder()).containsExactly("old moved"));
        assertThat(ring("show x").out()).contains("an operator moved messages out of old during the wait");
    }

    @Test
    void deleteIfEmptyIgnoresUnacknowledgedDeliveriesOfAQueueOnAnUnorderedRing() throws Exception {
        channel.exchangeDeclare("plain", "x-consistent-hash");
        channel.queueBind("third", "plain", "1");
        channel.basicPublish("plain", "key", null, null);
        await().until(() -> channel.basicGet("third", false) != null);

        assertThat(channel.queueDelete("third", false, true).getMessageCount()).isZero();
    }

    @Test
    void aQueueReportsTheRingThatItWaitsForUntilItIsReleased() throws Exception {
        channel.queueDeclare("elastic", true, false, false, Map.of("x-elastic", true));
        channel.queueBind("elastic", "x", "1");
        String uri = "http://127.0.0.1:" + broker.managementPort();

        assertThat(api.get("queues/%2F/elastic").json().path("waits_for_rings")).hasToString("[\"x\"]");
        assertThat(api.get("queues/%2F/old").json().has("waits_for_rings")).isFalse();
        assertThat(CommandLineRun.of("queues", "members", "elastic", "--uri", uri)
                        .out())
                .contains("Moved keys wait for a change of the ring x;");

        ring("release x");

        assertThat(api.get("queues/%2F/elastic").json().has("waits_for_rings")).isFalse();
    }

    @Test
    void aRingWaitTimeoutIsShownInTheRingAndItsHistory() {
        assertThat(ring("show x").out()).contains("Changes keep each key in order");
        setTimeout(1);

        ring("set x new=1 --yes");

        await().untilAsserted(() -> assertThat(ring("show x").out())
                .contains(
                        "gave up order after 1 change", "Epoch 2, at 20", "the wait for old timed out without progress")
                .doesNotContain("Changes keep each key in order"));
        assertThat(ring("history x").out()).containsOnlyOnce("gave up order: the wait for old timed out");
        assertThat(api.get("rings/%2F/x/history")
                        .json()
                        .at("/0/lost_order/cause")
                        .asText())
                .isEqualTo("stalled");
        assertThat(api.get("rings/%2F/x/history").json().at("/1/lost_order").isNull())
                .isTrue();
    }

    @Test
    void aRingWaitTimeoutIsCountedInTheMetrics() {
        setTimeout(1);

        ring("set x new=1 --yes");

        await().untilAsserted(() -> assertThat(metrics()).containsPattern("jumpmq_ring_wait_timeouts_total.*} 1"));
    }
}
