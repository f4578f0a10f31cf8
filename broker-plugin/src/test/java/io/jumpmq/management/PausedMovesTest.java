package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator moves messages from the paused queue {@code work} to {@code target}, while clients get none. */
@Tag("slow")
class PausedMovesTest extends KeyScenario {
    private static final String QUEUE = "queues/%2F/work";
    private static final String SHOVELS = "parameters/shovel/%2F/";

    private final List<Long> consumed = new CopyOnWriteArrayList<>();

    @AfterEach
    void deleteShovels() {
        List.of("once", "permanent").forEach(name -> api.delete(SHOVELS + name));
    }

    /** Pauses a queue that has a consumer, and publishes numbered messages with one key. */
    private List<String> fill(String type, int count) throws Exception {
        declare("work", Map.of("x-queue-type", type));
        queues(0, "pause work --all");
        channel.basicConsume(
                "work", (tag, got) -> consumed.add(got.getEnvelope().getDeliveryTag()), tag -> {});
        List<String> bodies =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        publish("", "work", Map.of(), bodies.toArray(String[]::new));
        return bodies;
    }

    private void declareTarget(Map<String, Object> arguments) throws Exception {
        channel.queueDeclare("target", true, false, false, arguments);
    }

    private static void shovel(String name, String to, String deleteAfter) {
        String value = "{'value':{'src-uri':'amqp://','src-queue':'work','dest-uri':'amqp://','dest-queue':'" + to
                + "','src-prefetch-count':5,'src-delete-after':" + deleteAfter + "}}";
        api.put(SHOVELS + name, BrokerScene.json(value)).expect(201);
    }

    private static JsonNode status(String shovel) {
        return api.get("shovels/vhost/%2F/" + shovel).json();
    }

    private static void awaitEnd() {
        await().until(() -> api.get(SHOVELS + "once").status() == 404);
    }

    private static JsonNode move(int count) {
        return api.post(
                        QUEUE + "/move",
                        BrokerScene.json("{'exchange':'','routing_key':'target','count':" + count + "}"))
                .expect(200)
                .json();
    }

    private void assertStillPausedWith(int ready) throws Exception {
        assertThat(drain("work")).isEmpty();
        assertThat(channel.messageCount("work")).isEqualTo(ready);
        assertThat(api.get(QUEUE).json().path("state").asText()).isEqualTo("paused");
        assertThat(consumed).isEmpty();
    }

    @Test
    void aClientCannotPassThePauseWithAShovelsTag() throws Exception {
        fill("quorum", 3);
        Channel other = channel.getConnection().createChannel();

        assertThatThrownBy(() -> other.basicConsume("work", false, "amq.shovel-once-1", (tag, got) -> {}, tag -> {}))
                .rootCause()
                .hasMessageContaining("ACCESS_REFUSED");
        assertStillPausedWith(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void aMoveTakesTheOldestMessagesInOrder(String type) throws Exception {
        List<String> bodies = fill(type, 30);
        assertThat(move(20).path("moved").asInt()).isZero();
        declareTarget(Map.of());

        assertThat(move(20).path("moved").asInt()).isEqualTo(20);
        assertThat(drain("target")).isEqualTo(bodies.subList(0, 20));
        assertStillPausedWith(10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void aShovelThatDeletesItselfMovesMessagesButAPermanentOneWaits(String type) throws Exception {
        List<String> bodies = fill(type, 30);
        declareTarget(Map.of());
        shovel("permanent", "dead", "'never'");
        await().until(() -> status("permanent").path("state").asText().equals("blocked"));

        shovel("once", "target", "12");
        awaitEnd();
        assertStillPausedWith(18);
        shovel("once", "target", "'queue-length'");
        awaitEnd();

        assertThat(drain("target")).isEqualTo(bodies);
        assertThat(drain("dead")).isEmpty();
        assertStillPausedWith(0);
    }

    @Test
    void aShovelWhoseDestinationIsFullKeepsItsPrefetchLimitAndLosesNothing() throws Exception {
        List<String> bodies = fill("quorum", 30);
        declareTarget(Map.of("x-max-length", 2, "x-overflow", "reject-publish"));
        shovel("once", "target", "'queue-length'");
        await().until(() ->
                status("once").path("state").asText().equals("flow") && channel.messageCount("work") == 30 - 2 - 5);

        api.delete(SHOVELS + "once").expect(204);
        await().until(() -> channel.messageCount("work") == 28);
        assertThat(drain("target")).isEqualTo(bodies.subList(0, 2));
        assertThat(move(2).path("moved").asInt()).isEqualTo(2);
        assertThat(drain("target")).isEqualTo(bodies.subList(2, 4));
        assertStillPausedWith(26);
    }

    @Test
    void theQueueIsNotEmptyWhileAShovelHoldsItsLastMessages() throws Exception {
        fill("quorum", 3);
        declareTarget(Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        shovel("once", "target", "'queue-length'");
        await().until(() -> channel.messageCount("work") == 0);

        api.delete(QUEUE + "?if-empty=true").expect(400);
    }

    @Test
    void aShovelLoadsMessagesThatArePagedOut() throws Exception {
        fill("classic", 0);
        declareTarget(Map.of());
        List<String> bodies =
                IntStream.range(0, 300).mapToObj(Integer::toString).toList();
        publish(
                "",
                "work",
                Map.of(),
                bodies.stream().map(body -> body + " ".repeat(50_000)).toArray(String[]::new));
        await().until(() -> api.get(QUEUE).json().path("messages_paged_out").asInt() > 0);

        shovel("once", "target", "'queue-length'");
        awaitEnd();
        assertThat(drain("target")).isEqualTo(bodies);
    }

    @Test
    void aPausedKeyStaysInThePausedQueue() throws Exception {
        fill("elastic", 2);
        declareTarget(Map.of());
        queues(0, "pause work work");

        assertThat(move(2).path("stopped").asText()).contains("withholds its remaining messages (2)");
        assertStillPausedWith(2);
    }

    @Test
    void deadLettersAreRedrivenFromAPausedQueue() throws Exception {
        declare("work", Map.of());
        publish("", "work", Map.of(), "1", "2");
        for (int i = 0; i < 2; i++) {
            channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);
        }
        await().until(() -> channel.messageCount("dead") == 2);
        queues(0, "pause dead --all");

        queues(0, "redrive dead");
        assertThat(drain("work")).containsExactly("1", "2");
    }
}
