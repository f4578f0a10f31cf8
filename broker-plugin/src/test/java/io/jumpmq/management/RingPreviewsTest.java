package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Previews of ring changes, the report on whether a ring's load is even, and {@code ring list} and {@code ring revert}.
 * The ring {@code x} has the queues a and b.
 */
@Tag("slow")
class RingPreviewsTest {
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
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
        for (String queue : List.of("a", "b", "c")) {
            channel.queueDeclare(queue, true, false, false, null);
        }
        declareRing("x", Map.of());
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    private void declareRing(String name, Map<String, Object> arguments) throws Exception {
        channel.exchangeDeclare(name, "x-consistent-hash", true, false, arguments);
        channel.queueBind("a", name, "1");
        channel.queueBind("b", name, "1");
    }

    private void publish(int count, IntFunction<String> keys) throws Exception {
        publish("x", count, keys);
    }

    private void publish(String ring, int count, IntFunction<String> keys) throws Exception {
        for (int i = 0; i < count; i++) {
            channel.basicPublish(ring, keys.apply(i), null, new byte[0]);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    private CommandLineRun ring(String arguments) {
        return CommandLineRun.of(
                ("ring " + arguments + " --uri http://127.0.0.1:" + broker.managementPort()).split(" "));
    }

    private JsonNode preview(String exchange, String weights) {
        return api.post("rings/%2F/" + exchange + "/preview", "{\"weights\": {" + weights + "}}")
                .expect(200)
                .json();
    }

    private List<String> warnings(String exchange, String weights) {
        return preview(exchange, weights).path("warnings").findValuesAsText("kind");
    }

    private String digest() {
        return api.get("rings/%2F/x").json().path("digest").asText();
    }

    private void declareLargeRing() throws Exception {
        channel.exchangeDeclare("large", "x-consistent-hash");
        for (int i = 0; i < 48; i++) {
            channel.queueDeclare("q" + i, true, false, false, null);
            channel.queueBind("q" + i, "large", "100");
        }
        channel.basicPublish("", "q30", null, new byte[0]);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    @Test
    void theReportsOnALargeRingBeginWithWhatMattersAndFitOnAScreen() throws Exception {
        declareLargeRing();
        api.put("queues/%2F/q40/pause", "{}");

        List<String> shown = ring("show large").out().lines().toList();
        assertThat(shown).hasSizeLessThan(30);
        assertThat(shown.get(1)).startsWith("WARNING: an operator has paused q40");
        assertThat(String.join("\n", shown))
                .containsPattern("\nq0, q1, q2, q3, q4 and 4\\d more +100 +2.1%")
                .containsPattern("consumers\n(q\\d+ .*\n){5}and 43 more destinations")
                .containsPattern("\nq30 .* running +1 ");

        List<String> change =
                ring("preview large q30=0 q7=900 --minimal").out().lines().toList();
        assertThat(change).hasSizeLessThan(50);
        assertThat(change.get(2)).endsWith("of all keys move");
        assertThat(String.join("\n", change))
                .containsSubsequence("this strands 1 message", "destination", "\nq7 ", "\nq30 ", "Commands");
    }

    @Test
    void aChangeThatStrandsMessagesAsksAtATerminalHoweverFewKeysMove() throws Exception {
        declareLargeRing();
        String command = "ring set large q30=0 --uri http://127.0.0.1:" + broker.managementPort();

        CommandLineRun refused = CommandLineRun.answering("n", command.split(" "));

        assertThat(refused.err()).contains("and strand 1 message?");
        assertThat(refused.code()).isOne();
        assertThat(ring("set large q30=0").out()).contains("this strands 1 message", "Done");
    }

    @Test
    void aPreviewWarnsThatScalingAllWeightsMovesKeysNeedlessly() {
        assertThat(preview("x", "\"a\": 10, \"b\": 10").path("moved_minimum").numberValue())
                .isEqualTo(0.0);
        assertThat(ring("preview x a=10 b=10").out())
                .contains(
                        "45.0% of all keys move\nTo stay in order, moved keys may wait for less than a second.\n"
                                + "The minimum for these shares is 0.0%",
                        "WARNING: 45.0% of all keys move although");
        assertThat(preview("x", "\"a\": 3").path("moved_minimum").asDouble()).isEqualTo(0.25);
        assertThat(warnings("x", "\"a\": 3")).doesNotContain("excess_movement");
    }

    @ParameterizedTest
    @ValueSource(strings = {"preview x d=1", "set x d=1 --dry-run", "preview x d=1 --format json"})
    void aPreviewNamesAQueueThatDoesNotExistYet(String command) {
        assertThat(ring(command).out()).contains("does not exist; first declare d");
        assertThat(ring(command.replace("d=1", "c=1")).out()).doesNotContain("does not exist");
    }

    @Test
    void aPreviewWarnsOfAQueueThatGainsKeysWithoutAConsumer() throws Exception {
        assertThat(warnings("x", "\"c\": 1")).containsExactly("no_consumers");
        assertThat(ring("preview x c=1").out()).contains("WARNING: keys move to queues without consumers: c.");

        channel.basicConsume("c", new DefaultConsumer(channel));
        await().untilAsserted(() -> assertThat(warnings("x", "\"c\": 1")).isEmpty());
    }

    @Test
    void aPreviewWarnsOfAReorderedBacklogOnlyIfOrderIsSwitchedOff() throws Exception {
        declareRing("plain", Map.of("x-ordered", false));
        publish("plain", 100, i -> "key-" + i);

        await().untilAsserted(() ->
                assertThat(ring("set plain c=1 --dry-run").out()).contains("may overtake", "a backlog of 100: a, b."));
        assertThat(warnings("plain", "\"a\": 0")).contains("reordered", "stranded");
        assertThat(warnings("x", "\"c\": 1")).doesNotContain("reordered");
    }

    @Test
    void anUnevenMessageLoadIsReportedEvenIfTheKeysAreSpreadEvenly() throws Exception {
        publish(2_000, i -> "key-" + i);
        assertThat(api.get("rings/%2F/x").json().at("/load/verdict").asText()).isEqualTo("even");
        assertThat(ring("show x").out()).doesNotContain("uneven");

        publish(2_000, i -> "hot");

        JsonNode status = api.get("rings/%2F/x/uniformity").json();
        String busiest =
                api.get("rings/%2F/x/locate?key=hot").json().path("destination").asText();
        assertThat(status.path("verdict").asText()).isEqualTo("uniform");
        assertThat(status.at("/load/ratio").asDouble()).isBetween(1.4, 1.6);
        assertThat(List.of("show x", "check x"))
                .allSatisfy(
                        command -> assertThat(ring(command).out()).contains("WARNING: the load is uneven: " + busiest));
        assertThat(ring("show x --format json").out()).contains("\"uneven\"");
    }

    @Test
    void theLoadReportNeedsEnoughMessagesAndStaysUnevenAfterARingChange() throws Exception {
        publish(5, i -> "hot");
        assertThat(api.get("rings/%2F/x").json().at("/load/verdict").asText()).isEqualTo("too few messages");

        publish(3_000, i -> "hot");
        channel.queueBind("c", "x", "1");
        assertThat(api.get("rings/%2F/x").json().at("/load/verdict").asText()).isEqualTo("uneven");
    }

    @Test
    void anIgnoredArgumentIsShownWithTheRing() throws Exception {
        declareRing("slip", Map.of("x-hash-header", "customer"));

        assertThat(List.of("show slip", "check slip"))
                .allSatisfy(command -> assertThat(ring(command).out())
                        .contains("WARNING: x-hash-header has no effect on this exchange: use the name hash-header"));
    }

    @Test
    void aKeyFileIsTestedAgainstTheLiveBuckets() {
        ring("set x a=0 c=1 --yes");
        String owner =
                api.get("rings/%2F/x/locate?key=hot").json().path("destination").asText();

        CommandLineRun run = CommandLineRun.withInput(
                "key,count\nhot,100\n".getBytes(UTF_8),
                ("uniformity --keys - --exchange x --by-message --max-load 1.5 --username guest --uri http://127.0.0.1:"
                                + broker.managementPort())
                        .split(" "));

        assertThat(run.code()).isOne();
        assertThat(run.out()).contains("hot: 100.0% of all messages, to " + owner);
        assertThat(api.get("rings/%2F/x").json().path("routed").asInt()).isZero();
    }

    @Test
    void listShowsWholeNames() throws Exception {
        String name = "orders.".repeat(10) + "1";
        declareRing(name, Map.of("x-ordered", false));

        assertThat(ring("list").out())
                .containsPattern(name + " +2 +2 +0.0% +no ")
                .containsPattern("\nx +2 .* yes");
        assertThat(Api.json(ring("list --format json").out())).hasSize(2);
        assertThat(ring("list -p none").err()).contains("no virtual host 'none'");
    }

    @Test
    void revertRestoresTheBucketsAfterAPreviewAndAConfirmation() {
        String first = digest();
        ring("set x a=0 --yes");
        String second = digest();
        ring("set x a=1 --yes");
        String third = digest();
        assertThat(third).as("the same weights in other buckets").isNotEqualTo(first);

        assertThat(ring("revert x --dry-run").out()).contains("of all keys move");
        assertThat(ring("revert x").err()).contains("--yes");
        assertThat(digest()).isEqualTo(third);

        assertThat(ring("revert x --yes").code()).isZero();
        assertThat(digest()).isEqualTo(second);
        assertThat(ring("revert x --before 3 --yes").code()).isZero();
        assertThat(digest()).isEqualTo(first);
    }

    @Test
    void revertOfAnOrderedRingWaitsForTheBacklog() throws Exception {
        declareRing("ordered", Map.of("x-ordered", true));
        channel.basicPublish("", "b", null, new byte[0]);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);

        assertThat(ring("revert ordered --yes").out()).contains("To stay in order, moved keys may wait");
        assertThat(ring("show ordered").out()).contains("moved to a wait for b");
    }

    @Test
    void revertExplainsWhatItCannotDo() throws Exception {
        channel.exchangeDeclare("new", "x-consistent-hash");
        channel.queueDelete("b");

        assertThat(ring("revert x --yes")).satisfies(run -> {
            assertThat(run.code()).isEqualTo(3);
            assertThat(run.err()).contains("no longer exist: b.");
        });
        assertThat(ring("revert x --before 9").err()).contains("no change with epoch 9; it reaches from epoch 1 to 3");
        assertThat(ring("revert new").err()).contains("history of 'new' is empty");
    }
}
