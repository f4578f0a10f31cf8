package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Running deliveries and one-time shovels, when the client, the queue's leader and the request are on different nodes. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RunningThroughRoutersTest extends RouterScenario {
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");

    private static List<String> column(JsonNode rows, String field) {
        return rows.valueStream().map(row -> row.path(field).asText(null)).toList();
    }

    /** The same shovel runs on the same node each time, so it leads the source once, and twice does not. */
    @Test
    @Order(1)
    void aOneTimeShovelEmptiesAPausedQueueOnAnyNode() throws Exception {
        Api api = Api.of(node);
        List<String> bodies =
                IntStream.range(0, 200).mapToObj(Integer::toString).toList();
        for (JumpMq leader : nodes) {
            String queue = "paused" + leader.port();
            Channel channel = channel(leader);
            channel.queueDeclare(queue, true, false, false, ELASTIC);
            channel.queueDeclare("target", true, false, false, null);
            await().until(() -> api.put("queues/%2F/" + queue + "/pause", "").status() == 204);
            for (String body : bodies) {
                channel.basicPublish("", queue, null, body.getBytes(UTF_8));
            }
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);

            String shovel = "{'value':{'src-uri':'amqp://','src-queue':'" + queue
                    + "','dest-uri':'amqp://','dest-queue':'target','src-delete-after':'queue-length'}}";
            api.put("parameters/shovel/%2F/once", shovel.replace('\'', '"')).expect(201);
            await().until(() -> api.get("parameters/shovel/%2F/once").status() == 404);
            assertThat(drain(channel, "target"))
                    .extracting(got -> new String(got.getBody(), UTF_8))
                    .isEqualTo(bodies);
        }
    }

    @Test
    @Order(2)
    void everyNodeAndRouterListsTheDeliveriesAlsoAfterTheLeaderHasChanged() throws Exception {
        JumpMq leader = nodes.get(2);
        Channel publisher = channel(leader);
        publisher.queueDeclare("jobs", true, false, false, ELASTIC);
        publisher.queueBind("jobs", "amq.fanout", "");
        for (String key : List.of("fetched", "consumed")) {
            publisher.basicPublish("amq.fanout", key, null, new byte[0]);
        }
        publisher.waitForConfirmsOrDie(Timeouts.MILLIS);
        Channel getter = channel(nodes.get(1));
        Object receipt = getter.basicGet("jobs", false).getProps().getHeaders().get("x-receipt");
        AMQP.BasicProperties request = new AMQP.BasicProperties.Builder()
                .headers(Map.of("receipt", receipt, "ms", 600_000))
                .build();
        getter.basicPublish("amq.delivery", "extend", request, new byte[0]);
        await().until(() -> listed(node).at("/0/age_milliseconds").asLong() > 1_000);
        channel(router).basicConsume("jobs", (tag, delivery) -> {}, tag -> {});

        List<JumpMq> all = List.of(node, nodes.get(1), leader, router, otherRouter);
        all.forEach(RunningThroughRoutersTest::awaitList);
        long age = listed(node).at("/0/age_milliseconds").asLong();
        leader.close();

        for (JumpMq asked : List.of(node, router, otherRouter)) {
            assertThat(awaitList(asked).at("/0/age_milliseconds").asLong()).isGreaterThan(age);
        }
    }

    private static JsonNode listed(JumpMq asked) {
        return Api.of(asked).get("queues/%2F/jobs/deliveries").json().path("deliveries");
    }

    private static JsonNode awaitList(JumpMq asked) {
        JsonNode rows = await().until(
                        () -> listed(asked),
                        found ->
                                found.size() == 2 && found.valueStream().allMatch(row -> row.hasNonNull("connection")));
        assertThat(column(rows, "key")).containsExactly("fetched", "consumed");
        assertThat(column(rows, "extended")).containsExactly("true", "false");
        assertThat(rows.at("/0/connection").asText())
                .endsWith(":" + nodes.get(1).port());
        assertThat(rows.at("/1/connection").asText()).endsWith(":" + router.port());
        await().until(() -> Api.of(asked)
                .get("queues/%2F/jobs/members")
                .json()
                .at("/members/0/connection")
                .equals(rows.at("/1/connection")));
        return rows;
    }
}
