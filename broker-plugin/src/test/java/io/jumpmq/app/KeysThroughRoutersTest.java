package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An operator pauses, skips and resumes an elastic queue's keys, and redrives its dead letters. The requests go through
 * a router, or through a node that leads neither the queue nor its dead-letter queue.
 */
@Tag("slow")
class KeysThroughRoutersTest extends RouterScenario {
    @ParameterizedTest
    @ValueSource(strings = {"quorum", "classic"})
    void aKeyIsPausedSkippedRedrivenAndResumed(String type) throws Exception {
        String dead = type + ".dead";
        Channel channel = channel(nodes.get(1));
        channel(nodes.get(2)).queueDeclare(dead, true, false, false, Map.of("x-queue-type", type));
        channel.queueDeclare(
                type,
                true,
                false,
                false,
                Map.of(
                        "x-queue-type",
                        type,
                        "x-elastic",
                        true,
                        "x-hash-header",
                        "key",
                        "x-deduplication-window",
                        3_600_000,
                        "x-dead-letter-exchange",
                        "",
                        "x-dead-letter-routing-key",
                        dead));
        for (String id : List.of("1", "2")) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .deliveryMode(2)
                    .messageId(id)
                    .headers(Map.of("key", new byte[] {-1}))
                    .build();
            channel.basicPublish("", type, properties, id.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        Api api = Api.of(type.equals("quorum") ? router : node);
        String keys = "queues/%2F/" + type + "/keys/";
        String key = "{\"hex\":\"ff\"}";
        await().until(() -> api.get(keys + "stuck").status() == 200);

        api.post(keys + "pause", key).expect(204);
        assertThat(api.get(keys + "stuck").json().at("/keys/0/hex").asText()).isEqualTo("ff");
        assertThat(api.get("overview").json().at("/stuck_queues/0/name").asText())
                .isEqualTo(type);
        assertThat(api.get(keys + "first?hex=ff").json().path("payload").asText())
                .isEqualTo("1");
        assertThat(api.get(keys + "first?key=none").expect(404).text()).contains("no message has this key");
        api.post(keys + "retry", key).expect(409);
        api.post(keys + "skip", key).expect(200);
        await().until(() -> channel.messageCount(dead) == 1);
        assertThat(api.post("queues/%2F/" + dead + "/redrive", key)
                        .json()
                        .at("/returned/" + type)
                        .asInt())
                .isEqualTo(1);
        assertThat(channel.basicGet(type, true)).isNull();
        api.post(keys + "resume", key).expect(204);

        assertThat(channel.basicGet(type, true).getBody()).asString(UTF_8).isEqualTo("2");
        assertThat(channel.basicGet(type, true).getBody()).asString(UTF_8).isEqualTo("1");
        assertThat(channel.messageCount(dead)).isZero();
    }

    @Test
    void aWholeQueueIsPausedAndItsKeysAreListedPurgedAndResumedThroughARouter() throws Exception {
        Channel channel = channel(nodes.get(1));
        channel.queueDeclare("whole", true, false, false, Map.of("x-queue-type", "elastic"));
        channel.basicPublish("", "whole", null, "1".getBytes(UTF_8));
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        Api api = Api.of(router);
        String queue = "queues/%2F/whole";
        await().until(() -> api.get(queue + "/keys/stuck").status() == 200);

        api.put(queue + "/pause", "").expect(204);
        assertThat(api.get(queue).json().path("state").asText()).isEqualTo("paused");
        assertThat(channel(router).basicGet("whole", true)).isNull();
        api.post(queue + "/get", "{\"count\":1,\"encoding\":\"auto\",\"ackmode\":\"ack_requeue_true\"}")
                .expect(409);
        api.post(queue + "/keys/pause", "{\"key\":\"whole\",\"duration_milliseconds\":3600000}")
                .expect(204);
        assertThat(api.get(queue + "/keys/messages?key=whole")
                        .json()
                        .at("/messages/0/payload")
                        .asText())
                .isEqualTo("1");
        assertThat(api.post(queue + "/keys/purge", "{\"key\":\"whole\"}")
                        .json()
                        .path("purged")
                        .asInt())
                .isOne();
        assertThat(api.post(queue + "/keys/stuck/resume", "")
                        .json()
                        .path("total")
                        .asInt())
                .isOne();
        api.put(queue + "/resume", "").expect(204);
        assertThat(api.get(queue).json().path("state").asText()).isEqualTo("running");
    }

    @Test
    void aTenantIsPausedThroughARouterAndPurgedOnTheNextLeader() throws Exception {
        Channel channel = channel(nodes.get(1));
        channel.queueDeclare("shared", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-header", "t"));
        Api api = Api.of(router);
        String queue = "queues/%2F/shared";
        await().until(() -> get(node, queue).path("in_sync").size() == 3);
        api.post(queue + "/tenants/pause", "{\"tenant\":\"\"}").expect(204);
        for (int i = 0; i < 2_500; i++) {
            AMQP.BasicProperties.Builder properties = new AMQP.BasicProperties.Builder().deliveryMode(2);
            channel.basicPublish(
                    "",
                    "shared",
                    properties.headers(i == 2_000 ? Map.of("t", "a") : null).build(),
                    new byte[1]);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        String leader = get(node, queue).path("leader").asText();
        String next = get(node, queue)
                .path("in_sync")
                .valueStream()
                .map(JsonNode::asText)
                .filter(name -> !name.equals(leader))
                .findFirst()
                .orElseThrow();
        Api.of(node).put("queues/quorum/%2F/shared/leader", "{\"node\":\"" + next + "\"}");
        await().until(() -> get(node, queue).path("leader").asText().equals(next));

        await().untilAsserted(
                        () -> assertThat(api.get(queue + "/tenants").json().findValuesAsText("held_by"))
                                .containsExactly("pause", "null"));
        assertThat(CommandLineRun.of(
                                "queues",
                                "purge",
                                "shared",
                                "--tenant",
                                "",
                                "--yes",
                                "--uri",
                                "http://127.0.0.1:" + router.managementPort())
                        .out())
                .endsWith("Messages purged: 2,499\n");
        assertThat(api.get(queue + "/tenants").json().findValuesAsText("messages_ready"))
                .containsExactly("1", "0");
    }

    @Test
    void aRedriveContinuesAcrossALeaderTransferAndRepeatsNothing() throws Exception {
        Channel channel = channel(node);
        channel.queueDeclare("work", true, false, false, null);
        channel.queueDeclare("dead", true, false, false, Map.of("x-queue-type", "quorum"));
        await().until(() -> get(node, "queues/%2F/dead").path("in_sync").size() == 3);
        List<String> bodies =
                IntStream.range(0, 600).mapToObj(Integer::toString).toList();
        Map<String, Object> death =
                Map.of("queue", "work", "reason", "rejected", "exchange", "", "routing-keys", List.of("work"));
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .deliveryMode(2)
                .headers(Map.of("x-death", List.of(death)))
                .build();
        for (String body : bodies) {
            channel.basicPublish("", "dead", properties, body.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        String leader = get(node, "queues/%2F/dead").path("leader").asText();
        String next = get(node, "queues/%2F/dead")
                .path("in_sync")
                .valueStream()
                .map(JsonNode::asText)
                .filter(name -> !name.equals(leader))
                .findFirst()
                .orElseThrow();

        CompletableFuture<CommandLineRun> redrive =
                CompletableFuture.supplyAsync(() -> run("queues", "redrive", "dead"));
        await().pollInterval(Duration.ofMillis(1)).until(() -> channel.messageCount("work") > 0);
        api(node, "PUT", "queues/quorum/%2F/dead/leader", "{\"node\":\"" + next + "\"}");

        assertThat(redrive.join().out()).as(redrive.join().err()).startsWith("Returned 600 of 600");
        await().until(() -> get(node, "queues/%2F/dead").path("leader").asText().equals(next));
        assertThat(drain(channel, "work"))
                .map(got -> new String(got.getBody(), UTF_8))
                .isEqualTo(bodies);
        assertThat(channel.messageCount("dead")).isZero();
    }
}
