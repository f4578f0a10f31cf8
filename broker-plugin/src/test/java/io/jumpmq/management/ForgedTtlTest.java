package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A publisher's own {@code x-jumpmq-ttl} header does not expire a message that the broker sends on. */
@Tag("slow")
class ForgedTtlTest extends KeyScenario {
    private void publishForged(String exchange, String routingKey, Map<String, Object> more) throws Exception {
        Map<String, Object> headers = new HashMap<>(more);
        headers.put("x-jumpmq-ttl", 0);
        publish(exchange, routingKey, headers, "forged");
        publish(exchange, routingKey, more, "plain");
    }

    private void expectBoth(String queue) throws Exception {
        List<String> bodies = new ArrayList<>();
        await().until(() -> bodies.addAll(drain(queue)) && bodies.contains("plain"));
        assertThat(bodies).containsExactly("forged", "plain");
    }

    @Test
    void anAtLeastOnceDeadLetterArrives() throws Exception {
        declare(
                "work",
                Map.of(
                        "x-queue-type", "quorum",
                        "x-message-ttl", 1,
                        "x-dead-letter-strategy", "at-least-once",
                        "x-overflow", "reject-publish"));
        publishForged("", "work", Map.of());
        expectBoth("dead");
    }

    @Test
    void aDelayedMessageArrives() throws Exception {
        channel.exchangeDeclare("later", "x-delayed-message", true, false, Map.of("x-delayed-type", "fanout"));
        declare("work", Map.of());
        channel.queueBind("work", "later", "");
        publishForged("later", "", Map.of("x-delay", 1));
        expectBoth("work");
        channel.exchangeDelete("later");
    }

    @Test
    void aRedrivenMessageArrives() throws Exception {
        declare("work", Map.of());
        Map<String, Object> death =
                Map.of("queue", "work", "reason", "rejected", "exchange", "", "routing-keys", List.of("work"));
        publishForged("", "dead", Map.of("x-death", List.of(death)));
        queues(0, "redrive dead");
        expectBoth("work");
    }

    @Test
    void aShovelledMessageArrives() throws Exception {
        declare("source", Map.of());
        declare("work", Map.of());
        publishForged("", "source", Map.of());
        api.put("parameters/shovel/%2F/s", """
                {"value": {"src-uri": "amqp://", "src-queue": "source", "dest-uri": "amqp://", "dest-queue": "work"}}""").expect(201);
        expectBoth("work");
        api.delete("parameters/shovel/%2F/s").expect(204);
    }
}
